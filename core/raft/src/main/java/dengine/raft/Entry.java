package dengine.raft;

import java.util.Arrays;

/// One entry of the replicated log. It is immutable: no code changes the payload after
/// construction.
///
/// @param index index in the log, 1 for the first entry
/// @param term term of the leader that created the entry
/// @param time cluster time in milliseconds; never decreases along the log
/// @param kind what the payload means
/// @param payload opaque bytes for [Kind#COMMAND]; empty for [Kind#NOOP]
public record Entry(long index, long term, long time, Kind kind, byte[] payload) {

  /// The overhead per entry that every byte limit counts in addition to the payload.
  public static final int OVERHEAD_BYTES = 48;

  /// The largest payload of an entry in bytes. It cannot be configured: every disk must be able to
  /// store what any leader may append, or a single entry would stop all followers.
  public static final int MAX_PAYLOAD_BYTES = 32 << 20;

  private static final byte[] EMPTY = new byte[0];

  /// The kind of an entry. Its `code` is stable, since it is written to disks and sent to peers.
  public enum Kind {
    /// A command of the application.
    COMMAND(1),
    /// An entry without payload. It opens a leader's term and so commits the entries of earlier
    /// terms (§8), or only records the cluster time.
    NOOP(2),
    /// A configuration of the cluster ([Membership]).
    MEMBERSHIP(3);

    private final byte code;

    Kind(int code) {
      this.code = (byte) code;
    }

    /// The stable number of this kind.
    public byte code() {
      return code;
    }

    /// The kind with this number.
    ///
    /// @throws IllegalArgumentException if there is none
    public static Kind of(byte code) {
      return switch (code) {
        case 1 -> COMMAND;
        case 2 -> NOOP;
        case 3 -> MEMBERSHIP;
        default -> throw new IllegalArgumentException("unknown entry kind " + code);
      };
    }
  }

  /// Throws [IllegalArgumentException] if the index or the term is less than 1.
  public Entry {
    if (index < 1 || term < 1) {
      throw new IllegalArgumentException("entry at index=" + index + " term=" + term);
    }
  }

  /// An entry without payload.
  static Entry noop(long index, long term, long time) {
    return new Entry(index, term, time, Kind.NOOP, EMPTY);
  }

  /// The position of this entry.
  public Position position() {
    return new Position(index, term);
  }

  /// This entry's size in bytes, as counted by windows, batches and caches.
  public int size() {
    return OVERHEAD_BYTES + payload.length;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Entry(long i, long t, long at, Kind k, byte[] bytes)
        && i == index
        && t == term
        && at == time
        && k == kind
        && Arrays.equals(bytes, payload);
  }

  @Override
  public int hashCode() {
    return Long.hashCode(index * 31 + term);
  }

  @Override
  public String toString() {
    return kind + "@" + index + "/" + term + "(" + payload.length + "B)";
  }
}
