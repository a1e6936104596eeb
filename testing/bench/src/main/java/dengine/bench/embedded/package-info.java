/// The benchmark `embedded`: what an application waits for when it calls a node in its own process.
@NullMarked
package dengine.bench.embedded;

import org.jspecify.annotations.NullMarked;
