/// The etcd v3 API, translated to a node's client interface: etcd's clients work on the same data
/// and port as ours. The subpackages hold the services and are internal.
@NullMarked
package dengine.etcd;

import org.jspecify.annotations.NullMarked;
