/// Clusters of this engine that benchmarks start, in this process and in others.
@NullMarked
package dengine.bench.cluster;

import org.jspecify.annotations.NullMarked;
