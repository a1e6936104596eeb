/// What runs in the process of one side: three nodes of its engine, and the load.
///
/// A process has the libraries of d-engine or those of the other engines, never both. So only
/// `DengineNodes` may use classes of d-engine.
@NullMarked
package dengine.bench.peers.nodes;

import org.jspecify.annotations.NullMarked;
