/// How benchmarks measure: loads, sides that take turns, and the report.
@NullMarked
package dengine.bench.measure;

import org.jspecify.annotations.NullMarked;
