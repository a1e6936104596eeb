/// Our servers beside etcd's: the same client makes the same calls of etcd's protocol to both.
@NullMarked
package dengine.bench.etcd;

import org.jspecify.annotations.NullMarked;
