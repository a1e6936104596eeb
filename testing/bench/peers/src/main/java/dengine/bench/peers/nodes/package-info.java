/// The code that runs in each engine's benchmark process: three nodes and the load generator.
///
/// A process has the libraries of d-engine or those of the other engines, never both. So only
/// `DengineNodes` and `DengineRemote` may use classes of d-engine.
@NullMarked
package dengine.bench.peers.nodes;

import org.jspecify.annotations.NullMarked;
