package dengine.kv.command;

import static dengine.kv.TestCommands.deduplicated;
import static dengine.kv.TestCommands.withCaller;
import static dengine.kv.command.CommandEncoder.PLAIN;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.LeaseRequest;
import dengine.api.Operation;
import dengine.api.Transaction;
import dengine.api.expiry.Expiry;
import dengine.kv.access.Caller;
import dengine.kv.encoding.EncodedCommand;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LogCommandTest {

  private static final Bytes KEY = Bytes.of("k");
  private static final Caller ADA = new Caller("adä", 3);
  private static final Transaction TRANSACTION = Transaction.of(Operation.put("k", "v"));
  private static final byte[] DELETE = PLAIN.delete(KEY);

  @Test
  void theEncoderWritesTheDocumentedHeaders() {
    for (long owner : new long[] {0, 9}) {
      WriteId id = new WriteId(7, 2, 1, owner);

      byte[] entry = new CommandEncoder(Bytes.of(ADA.user()), 3, id).commit(TRANSACTION);

      byte[] withId = deduplicated(7, 2, 1, owner, PLAIN.commit(TRANSACTION));
      assertThat(entry).isEqualTo(withCaller(ADA, withId));
      LogCommand parsed = LogCommand.parse(entry);
      assertThat(new Caller(parsed.user(), parsed.generation())).isEqualTo(ADA);
      assertThat(parsed.writeId()).isEqualTo(id);
      assertThat(parsed.action()).isEqualTo(new Action.Commit(TRANSACTION));
      assertThat(parsed.withoutCaller()).isEqualTo(withId);
    }
  }

  @Test
  void theEncoderWritesTheDocumentedBodies() {
    assertThat(
            List.of(
                PLAIN.commit(TRANSACTION),
                PLAIN.lease(new LeaseRequest.Grant(7, Duration.ofMillis(9))),
                PLAIN.compact(7, true)))
        .map(HexFormat.of()::formatHex)
        .containsExactly(
            "0106" + "0000" + "0001" + "0000000a" + "010100016b0000000176" + "0000",
            "0107" + "01" + "00000001" + "0000000000000007" + "0000000000000009",
            "0108" + "0000000000000007" + "01");
  }

  @Test
  void aValueIsTakenFromAPartOfABufferAndParsedInPlace() {
    ByteBuffer value = ByteBuffer.wrap(new byte[] {1, 2, 3, 4}, 1, 2).asReadOnlyBuffer();

    byte[] entry = new CommandEncoder(Bytes.EMPTY, 0, null).put(KEY, value, Expiry.NEVER);

    assertThat(value.remaining()).isEqualTo(2);
    var write = ((Action.WriteKey) LogCommand.parse(entry).action()).write();
    assertThat(write.value()).isEqualTo(Bytes.of((byte) 2, (byte) 3));
    assertThat(write.valueBytes).isSameAs(entry);
  }

  @Test
  void aCommandWithTrailingOrMissingBytesIsMalformed() {
    for (byte[] body :
        List.of(
            DELETE,
            PLAIN.commit(TRANSACTION),
            PLAIN.lease(new LeaseRequest.Revoke(7)),
            PLAIN.compact(7, false))) {
      byte[] entry = withCaller(ADA, body);
      for (int length = 0; length <= entry.length + 1; length++) {
        Action action = LogCommand.parse(Arrays.copyOf(entry, length)).action();
        assertThat(action instanceof Action.Malformed).isEqualTo(length != entry.length);
      }
    }
  }

  @Test
  void aPlainPutIsRecognizedExactlyIfItParsesAsOne() {
    ByteBuffer value = ByteBuffer.allocate(2);
    byte[] put = PLAIN.put(KEY, value, Expiry.NEVER);
    List<byte[]> entries = new ArrayList<>();
    for (byte[] entry :
        List.of(
            put,
            withCaller(ADA, deduplicated(7, 1, 0, put)),
            PLAIN.put(KEY, value, new Expiry.After(9)),
            DELETE)) {
      for (int at = 0; at < entry.length; at++) {
        entries.add(Arrays.copyOf(entry, at + 2));
        for (int other = Byte.MIN_VALUE; other <= Byte.MAX_VALUE; other++) {
          entries.add(entry.clone());
          entries.getLast()[at] = (byte) other;
        }
      }
    }

    for (byte[] entry : entries) {
      LogCommand command = LogCommand.parse(entry);
      int expected =
          command.action() instanceof Action.WriteKey(EncodedCommand write)
                  && write.kind == EncodedCommand.PUT
                  && write.expiry instanceof Expiry.Never
              ? write.keyLength
              : 0;
      assertThat(command.keyLengthOfPlainPut()).as(Arrays.toString(entry)).isEqualTo(expected);
    }
  }

  @Test
  void aSecondCallerCannotHideACommandFromAuthorization() {
    LogCommand outer = LogCommand.parse(withCaller(ADA, withCaller(ADA, DELETE)));

    assertThat(outer.action()).isInstanceOf(Action.Malformed.class);
    assertThat(LogCommand.parseWithoutCaller(outer.withoutCaller()).action())
        .isInstanceOf(Action.Malformed.class);
  }

  @Test
  void onlyWritesOfKeysAreDeduplicated() {
    for (byte[] body :
        List.of(
            PLAIN.lease(new LeaseRequest.Revoke(7)),
            PLAIN.compact(7, false),
            PLAIN.put(Bytes.EMPTY, ByteBuffer.allocate(1), Expiry.NEVER),
            deduplicated(7, 1, 0, DELETE))) {
      LogCommand command = LogCommand.parse(deduplicated(7, 1, 0, body));

      assertThat(command.writeId()).isNull();
      assertThat(command.action()).isInstanceOf(Action.Malformed.class);
    }
  }
}
