package planted.etcd.lease;

import org.jspecify.annotations.Nullable;
import planted.etcd.kv.Range;

public final class Grant {
  @Nullable Range keys;
}
