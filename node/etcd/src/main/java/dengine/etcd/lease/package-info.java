/// etcd's Lease service, including keepalive streams.
@NullMarked
package dengine.etcd.lease;

import org.jspecify.annotations.NullMarked;
