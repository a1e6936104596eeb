/// etcd's JSON gateway: the same services over HTTP/1.1.
@NullMarked
package dengine.etcd.json;

import org.jspecify.annotations.NullMarked;
