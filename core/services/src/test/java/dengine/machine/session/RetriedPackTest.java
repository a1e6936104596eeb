package dengine.machine.session;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.application.ForwardingStateMachine;
import dengine.engine.spi.Execution;
import dengine.engine.spi.StateMachine;
import dengine.machine.Codec;
import dengine.machine.SimpleStateMachine;
import dengine.machine.adapter.TypedAdapter;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// A pack that is in the log more than once, as it is after a change of the leader.
final class RetriedPackTest {
  private static final String NAME = "text";

  private static final class Text implements SimpleStateMachine<String, String> {
    String text = "";

    @Override
    public Codec<String> codec() {
      return Codec.string();
    }

    @Override
    public String apply(String command) {
      text += command;
      return text;
    }

    @Override
    public void save(OutputStream out) throws IOException {
      out.write(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void load(InputStream in) throws IOException {
      text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private record Entries(long first, List<byte[]> commands, List<Object> verdicts)
      implements StateMachine.Batch {
    @Override
    public int size() {
      return commands.size();
    }

    @Override
    public long index(int i) {
      return first + i;
    }

    @Override
    public long term(int i) {
      return 1;
    }

    @Override
    public long time(int i) {
      return 0;
    }

    @Override
    public boolean isCommand(int i) {
      return true;
    }

    @Override
    public byte[] command(int i) {
      return commands.get(i);
    }

    @Override
    public void complete(int i, Object verdict) {
      verdicts.add(verdict);
    }
  }

  @Test
  void itsCommandsAreAppliedOnceAlsoByANodeThatStartsFromASnapshot() throws IOException {
    byte[] first = pack(1, "a", "b", "c");
    byte[] second = pack(2, "d", "e");
    DeduplicatingMachine source = deduplicating(new TypedAdapter<>(Text::new));
    assertThat(apply(source, 1, first, first)).containsExactly(Verdict.FIRST, Verdict.DUPLICATE);
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    try (StateMachine.View view = source.view().orElseThrow()) {
      view.writeTo(snapshot);
    }
    TypedAdapter<Text, String> restored = new TypedAdapter<>(Text::new);
    DeduplicatingMachine target = deduplicating(restored);

    target.restore(new ByteArrayInputStream(snapshot.toByteArray()), 2, 1, 0);

    assertThat(apply(target, 3, second, first, second))
        .containsExactly(Verdict.FIRST, Verdict.DUPLICATE, Verdict.DUPLICATE);
    assertThat(restored.<String>read(machine -> machine.text)).isEqualTo("abcde");
  }

  /// A release may replace a simple state machine with a low-level one of the same name.
  @Test
  void theQuotaAsksTheMachineAboutEachOfItsCommands() {
    StateMachine sizing =
        new ForwardingStateMachine(new TypedAdapter<>(Text::new)) {
          @Override
          public long growth(byte[] command) {
            return Long.parseLong(new String(command, StandardCharsets.UTF_8));
          }

          @Override
          public long bytesWritten(byte[] command) {
            return 2 * growth(command);
          }
        };
    byte[] pack = pack(1, "100", "-500", "20");

    assertThat(deduplicating(sizing).growth(pack)).isEqualTo(120);
    assertThat(deduplicating(sizing).bytesWritten(pack)).isEqualTo(240);
  }

  private static DeduplicatingMachine deduplicating(StateMachine inner) {
    return new DeduplicatingMachine(NAME, inner, 2, new Submitter(NAME, 1, Execution.THREADS));
  }

  private static List<Object> apply(StateMachine machine, long index, byte[]... entries) {
    Entries batch = new Entries(index, List.of(entries), new ArrayList<>());
    machine.apply(batch);
    return batch.verdicts;
  }

  /// A pack that another node has submitted.
  private static byte[] pack(long number, String... commands) {
    byte[] payload =
        Envelope.pack(Stream.of(commands).map(it -> it.getBytes(StandardCharsets.UTF_8)).toList());
    byte[] entry =
        ByteBuffer.allocate(Envelope.BYTES + payload.length).put(Envelope.BYTES, payload).array();
    new Envelope(MachineName.tag(NAME), 1, 2, number, 1, 0, true).writeInto(entry);
    return entry;
  }
}
