/// Benchmarks of transactional services.
@NullMarked
package dengine.bench.tables;

import org.jspecify.annotations.NullMarked;
