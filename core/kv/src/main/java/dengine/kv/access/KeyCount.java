package dengine.kv.access;

import dengine.kv.StateHeader;
import dengine.kv.StateInput;
import dengine.kv.encoding.StoredDeadline;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.OptionalLong;

/// Counts the keys in a snapshot, without the record of the access rules and without expired keys.
public final class KeyCount {

  private KeyCount() {}

  /// Reads the whole state. Returns empty if it is another state machine's.
  ///
  /// @throws IOException if the state is malformed
  public static OptionalLong of(InputStream state) throws IOException {
    InputStream buffered = new BufferedInputStream(state);
    Optional<StateHeader> header = StateCopy.peek(buffered);
    if (header.isEmpty()) {
      return OptionalLong.empty();
    }
    long time = header.get().time();
    StateInput in = new StateInput(buffered, header.get().revision(), time);
    long keys = 0;
    while (in.next()) {
      if (in.keyLength() != AccessRules.KEY.length()
          && !StoredDeadline.hasExpired(in.deadline(), time)) {
        keys++;
      }
    }
    return OptionalLong.of(keys);
  }
}
