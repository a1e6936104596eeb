package dengine.kv;

import dengine.kv.encoding.BigEndian;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Optional;

/// The start of a key-value state in a snapshot, for tools that copy one.
public final class StateHeader {

  private static final int REVISION_AT = 8;

  private final byte[] bytes;

  private StateHeader(byte[] bytes) {
    this.bytes = bytes;
  }

  /// Reads the header; empty if the stream holds the state of another state machine.
  public static Optional<StateHeader> read(InputStream state) throws IOException {
    byte[] bytes = state.readNBytes(StateOutput.HEADER_BYTES);
    return bytes.length == StateOutput.HEADER_BYTES && StateOutput.hasMagic(bytes, 0)
        ? Optional.of(new StateHeader(bytes))
        : Optional.empty();
  }

  /// The same state as if this many further entries had changed nothing. Keys keep their revisions.
  ///
  /// @param state the state that this header was read from, again from its start
  public InputStream skipRevisions(long count, InputStream state) throws IOException {
    byte[] raised = bytes.clone();
    BigEndian.LONG.set(raised, REVISION_AT, (long) BigEndian.LONG.get(bytes, REVISION_AT) + count);
    state.skipNBytes(bytes.length);
    return new SequenceInputStream(new ByteArrayInputStream(raised), state);
  }
}
