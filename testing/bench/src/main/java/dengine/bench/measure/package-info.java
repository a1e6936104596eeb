/// Benchmark infrastructure: load generators, interleaved comparisons and reports.
@NullMarked
package dengine.bench.measure;

import org.jspecify.annotations.NullMarked;
