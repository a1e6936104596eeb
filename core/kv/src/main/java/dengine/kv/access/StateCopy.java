package dengine.kv.access;

import dengine.kv.StateHeader;
import dengine.kv.StateInput;
import dengine.kv.StateOutput;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// Copies the state in a snapshot record by record, without its history, which holds deleted and
/// overwritten values.
public final class StateCopy {

  private static final int HEADER_LIMIT = 64;

  private StateCopy() {}

  /// Copies a key-value state at its own revision, and replaces the secret that signs tokens.
  /// Otherwise anyone with a backup could impersonate an administrator of the running cluster.
  /// Another state machine's state is copied as it is.
  public static void forBackup(InputStream from, OutputStream to) throws IOException {
    InputStream buffered = new BufferedInputStream(from);
    Optional<StateHeader> found = peek(buffered);
    if (found.isEmpty()) {
      buffered.transferTo(to);
      return;
    }
    StateHeader header = found.get();
    StateInput in = new StateInput(buffered, header.revision(), header.time());
    var out = new StateOutput(to, header.revision(), header.time(), List.copyOf(in.leases()));
    while (in.next()) {
      if (in.keyLength() == AccessRules.KEY.length()) {
        byte[] value = rulesForBackup(in, header);
        out.add(value, 0, 0, value.length, in.create(), in.mod(), in.version(), in.deadline());
      } else {
        record(in, out);
      }
    }
    out.finish();
  }

  /// The current record's access rules, with another secret.
  static byte[] rulesForBackup(StateInput in, StateHeader header) {
    AccessRules rules = RulesCodec.decode(Arrays.copyOf(in.content(), in.valueLength()));
    return RulesCodec.encode(Token.withDerivedKey(rules, header.revision()));
  }

  /// Reads the header without consuming it.
  static Optional<StateHeader> peek(InputStream buffered) throws IOException {
    buffered.mark(HEADER_LIMIT);
    Optional<StateHeader> header = StateHeader.read(buffered);
    buffered.reset();
    return header;
  }

  /// Copies the current record.
  static void record(StateInput in, StateOutput out) throws IOException {
    out.add(
        in.content(),
        0,
        in.keyLength(),
        in.valueLength(),
        in.create(),
        in.mod(),
        in.version(),
        in.deadline());
  }
}
