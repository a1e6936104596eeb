package dengine.engine;

import java.time.Duration;
import java.util.List;

/// When a node takes a snapshot without a request. Under every policy, the node takes none if it
/// has applied nothing since the last one.
public sealed interface SnapshotPolicy {

  /// After this many entries.
  ///
  /// @param count at least 1
  record Entries(long count) implements SnapshotPolicy {
    public Entries {
      require(count >= 1, "count", count, ">= 1");
    }
  }

  /// After this many bytes of entries.
  ///
  /// @param bytes at least 1
  record Bytes(long bytes) implements SnapshotPolicy {
    public Bytes {
      require(bytes >= 1, "bytes", bytes, ">= 1");
    }
  }

  /// After this much time.
  ///
  /// @param age at least 1 ms, at most 10 years
  record Age(Duration age) implements SnapshotPolicy {
    private static final Duration MAX_AGE = Duration.ofDays(3650);

    public Age {
      require(
          age.compareTo(Duration.ofMillis(1)) >= 0 && age.compareTo(MAX_AGE) <= 0,
          "age",
          age,
          "1 ms to 10 years");
    }
  }

  /// As soon as one of these says so.
  ///
  /// @param policies an empty list means: only on request
  record FirstOf(List<SnapshotPolicy> policies) implements SnapshotPolicy {
    public FirstOf {
      policies = List.copyOf(policies);
    }
  }

  /// As soon as one of these says so.
  static SnapshotPolicy firstOf(SnapshotPolicy... policies) {
    return new FirstOf(List.of(policies));
  }

  /// Only on request.
  static SnapshotPolicy onDemand() {
    return new FirstOf(List.of());
  }

  /// Whether a snapshot is due.
  ///
  /// @param entries applied since the last snapshot
  /// @param bytes of these entries
  /// @param nanos since that snapshot was taken
  default boolean isDue(long entries, long bytes, long nanos) {
    return entries > 0
        && (entries >= maxEntries() || bytes >= maxBytes() || nanos >= maxAgeNanos());
  }

  /// Entries after which a snapshot is due at the latest; [Long#MAX_VALUE] if their number does not
  /// matter.
  default long maxEntries() {
    return switch (this) {
      case Entries(long count) -> count;
      case Bytes unused -> Long.MAX_VALUE;
      case Age unused -> Long.MAX_VALUE;
      case FirstOf(List<SnapshotPolicy> all) ->
          all.stream().mapToLong(SnapshotPolicy::maxEntries).min().orElse(Long.MAX_VALUE);
    };
  }

  /// Bytes after which a snapshot is due at the latest; [Long#MAX_VALUE] if their number does not
  /// matter.
  default long maxBytes() {
    return switch (this) {
      case Bytes(long bytes) -> bytes;
      case Entries unused -> Long.MAX_VALUE;
      case Age unused -> Long.MAX_VALUE;
      case FirstOf(List<SnapshotPolicy> all) ->
          all.stream().mapToLong(SnapshotPolicy::maxBytes).min().orElse(Long.MAX_VALUE);
    };
  }

  /// Nanoseconds after which a snapshot is due at the latest; [Long#MAX_VALUE] if time does not
  /// matter.
  default long maxAgeNanos() {
    return switch (this) {
      case Age(Duration age) -> age.toNanos();
      case Entries unused -> Long.MAX_VALUE;
      case Bytes unused -> Long.MAX_VALUE;
      case FirstOf(List<SnapshotPolicy> all) ->
          all.stream().mapToLong(SnapshotPolicy::maxAgeNanos).min().orElse(Long.MAX_VALUE);
    };
  }

  private static void require(boolean holds, String name, Object value, String range) {
    if (!holds) {
      throw new IllegalArgumentException(name + " = " + value + ", permitted: " + range);
    }
  }
}
