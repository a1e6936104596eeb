/// etcd's third protocol, translated to the client interface of a node: etcd's clients work on the
/// same data and port as ours.
@NullMarked
package dengine.etcd;

import org.jspecify.annotations.NullMarked;
