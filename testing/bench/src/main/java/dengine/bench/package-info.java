/// Benchmarks of the engine. `testing/bench/run` starts them.
@NullMarked
package dengine.bench;

import org.jspecify.annotations.NullMarked;
