package dengine.grpc.call;

import com.google.protobuf.MessageLite;
import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.KeyValue;
import dengine.api.LeaseStatus;
import dengine.api.Page;
import dengine.api.RangeResult;
import dengine.api.TransactionResult;
import dengine.api.Values;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Estimates the memory that a result uses until the client reads it.
public final class ResultSize {

  /// What the objects around a key and its value take while they wait.
  private static final int ENTRY_BYTES = 160;

  private ResultSize() {}

  /// A result that knows what it counts for.
  public interface Known {
    /// Bytes of memory.
    long bytes();

    /// Whether its call has changed nothing, and so may be rejected for lack of memory.
    default boolean isRead() {
      return false;
    }
  }

  /// The bytes of memory that a result takes.
  public static long of(@Nullable Object result) {
    return switch (result) {
      case Optional<?> value when value.isPresent() -> of(value.get());
      case KeyValue record -> ENTRY_BYTES + record.key().length() + record.value().length();
      case Entry entry -> of(entry.keyValue());
      case Values values -> sum(values.values());
      case TransactionResult read -> sum(read.found()) + sum(read.ranges()) + sum(read.nested());
      case RangeResult range -> sum(range.entries());
      case Page page -> sum(page.entries());
      case List<?> all -> sum(all);
      case LeaseStatus lease -> ENTRY_BYTES + sum(lease.keys());
      case Bytes key -> key.length();
      case MessageLite message -> message.getSerializedSize();
      case Known known -> known.bytes();
      case null, default -> 0;
    };
  }

  private static long sum(List<?> parts) {
    long bytes = 0;
    for (Object part : parts) {
      bytes += of(part);
    }
    return bytes;
  }
}
