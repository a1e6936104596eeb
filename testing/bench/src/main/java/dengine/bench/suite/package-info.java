/// The benchmarks behind the commands of `testing/bench/run`.
@NullMarked
package dengine.bench.suite;

import org.jspecify.annotations.NullMarked;
