package planted.etcd.kv;

import org.jspecify.annotations.Nullable;
import planted.etcd.call.Context;
import planted.etcd.lease.Grant;

public final class Put {
  @Nullable Grant grant;
  @Nullable Context context;
}
