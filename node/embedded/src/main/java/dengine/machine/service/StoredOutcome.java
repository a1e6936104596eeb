package dengine.machine.service;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// The format in which an outcome is kept for retries: `kind:1`, and then JSON, a message, or the
/// name of a unique index.
public final class StoredOutcome {
  private static final byte ENCODED = 1;
  private static final byte REJECTED = 2;
  private static final byte FAILED = 3;
  private static final byte KEY_REUSED = 4;

  /// Release 0.5.0 would take this for a failure.
  private static final byte DUPLICATE = 5;

  /// An erased result, which release 0.5.0 never meets.
  private static final byte FORGOTTEN = 6;

  private StoredOutcome() {}

  public static byte[] encode(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Encoded(byte[] json) -> bytes(ENCODED, json);
      case Outcome.Rejected(String why, String index) ->
          index == null
              ? bytes(REJECTED, why.getBytes(StandardCharsets.UTF_8))
              : bytes(DUPLICATE, index.getBytes(StandardCharsets.UTF_8));
      case Outcome.Failed failed ->
          bytes(FAILED, failed.message().getBytes(StandardCharsets.UTF_8));
      case Outcome.KeyReused() -> bytes(KEY_REUSED, new byte[0]);
      case Outcome.Forgotten() -> bytes(FORGOTTEN, new byte[0]);
      default -> throw new IllegalArgumentException("never stored: " + outcome);
    };
  }

  private static byte[] bytes(byte kind, byte[] content) {
    return ByteBuffer.allocate(1 + content.length).put(kind).put(content).array();
  }

  public static Outcome decode(byte[] stored) {
    byte[] content = Arrays.copyOfRange(stored, 1, stored.length);
    return switch (stored[0]) {
      case ENCODED -> new Outcome.Encoded(content);
      case REJECTED -> new Outcome.Rejected(new String(content, StandardCharsets.UTF_8));
      case DUPLICATE -> Outcome.Rejected.byIndex(new String(content, StandardCharsets.UTF_8));
      case FORGOTTEN -> new Outcome.Forgotten();
      case KEY_REUSED -> new Outcome.KeyReused();
      default -> new Outcome.Failed(new String(content, StandardCharsets.UTF_8), null);
    };
  }
}
