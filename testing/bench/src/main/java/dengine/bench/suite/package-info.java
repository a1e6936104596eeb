/// The benchmarks, one class for each command of `testing/bench/run`.
@NullMarked
package dengine.bench.suite;

import org.jspecify.annotations.NullMarked;
