/// What all etcd services share: the context of a call, and etcd's status codes and messages.
@NullMarked
package dengine.etcd.call;

import org.jspecify.annotations.NullMarked;
