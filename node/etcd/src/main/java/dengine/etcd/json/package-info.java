/// etcd's JSON gateway: the same services over HTTP/1.1 and HTTP/2.
@NullMarked
package dengine.etcd.json;

import org.jspecify.annotations.NullMarked;
