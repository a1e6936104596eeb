package dengine.engine;

import static dengine.api.spi.Arguments.require;

import java.time.Duration;
import java.util.List;

/// Decides when a node takes a snapshot automatically. No policy triggers a snapshot if nothing has
/// been applied since the last one.
public sealed interface SnapshotPolicy {

  /// Triggers a snapshot after this many entries.
  ///
  /// @param count at least 1
  record Entries(long count) implements SnapshotPolicy {
    /// Throws [IllegalArgumentException] if `count` is less than 1.
    public Entries {
      require(count >= 1, "count", count, ">= 1");
    }
  }

  /// Triggers a snapshot after this many bytes of entries.
  ///
  /// @param bytes at least 1
  record Bytes(long bytes) implements SnapshotPolicy {
    /// Throws [IllegalArgumentException] if `bytes` is less than 1.
    public Bytes {
      require(bytes >= 1, "bytes", bytes, ">= 1");
    }
  }

  /// Triggers a snapshot after this much time.
  ///
  /// @param age at least 1 ms, at most 10 years
  record Age(Duration age) implements SnapshotPolicy {
    private static final Duration MAX_AGE = Duration.ofDays(3650);

    /// Throws [IllegalArgumentException] unless `age` is between 1 ms and 10 years.
    public Age {
      require(
          age.compareTo(Duration.ofMillis(1)) >= 0 && age.compareTo(MAX_AGE) <= 0,
          "age",
          age,
          "1 ms to 10 years");
    }
  }

  /// Triggers a snapshot as soon as any of the given policies does.
  ///
  /// @param policies if empty, snapshots are taken only on request
  record FirstOf(List<SnapshotPolicy> policies) implements SnapshotPolicy {
    /// Makes an unmodifiable copy of `policies`.
    public FirstOf {
      policies = List.copyOf(policies);
    }
  }

  /// A policy that triggers a snapshot as soon as any of the given policies does.
  static SnapshotPolicy firstOf(SnapshotPolicy... policies) {
    return new FirstOf(List.of(policies));
  }

  /// A policy that takes snapshots only on request.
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

  /// The number of entries that triggers a snapshot; [Long#MAX_VALUE] for no limit.
  default long maxEntries() {
    return switch (this) {
      case Entries(long count) -> count;
      case Bytes unused -> Long.MAX_VALUE;
      case Age unused -> Long.MAX_VALUE;
      case FirstOf(List<SnapshotPolicy> all) ->
          all.stream().mapToLong(SnapshotPolicy::maxEntries).min().orElse(Long.MAX_VALUE);
    };
  }

  /// The number of bytes that triggers a snapshot; [Long#MAX_VALUE] for no limit.
  default long maxBytes() {
    return switch (this) {
      case Bytes(long bytes) -> bytes;
      case Entries unused -> Long.MAX_VALUE;
      case Age unused -> Long.MAX_VALUE;
      case FirstOf(List<SnapshotPolicy> all) ->
          all.stream().mapToLong(SnapshotPolicy::maxBytes).min().orElse(Long.MAX_VALUE);
    };
  }

  /// The age in nanoseconds that triggers a snapshot; [Long#MAX_VALUE] for no limit.
  default long maxAgeNanos() {
    return switch (this) {
      case Age(Duration age) -> age.toNanos();
      case Entries unused -> Long.MAX_VALUE;
      case Bytes unused -> Long.MAX_VALUE;
      case FirstOf(List<SnapshotPolicy> all) ->
          all.stream().mapToLong(SnapshotPolicy::maxAgeNanos).min().orElse(Long.MAX_VALUE);
    };
  }
}
