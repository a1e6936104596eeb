/// Measures server processes through etcd's protocol: alone, or compared with etcd or another
/// build, using the same client and the same calls for both.
@NullMarked
package dengine.bench.etcd;

import org.jspecify.annotations.NullMarked;
