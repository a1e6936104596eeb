/// Compares d-engine with etcd, using the same client and the same etcd API calls for both.
@NullMarked
package dengine.bench.etcd;

import org.jspecify.annotations.NullMarked;
