package dengine.embedded;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A [Replica] whose state machine writes its snapshots in parts.
public final class ReplicaPartsTest {

  private static final String OWN_FORMAT = "text-1";

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {SnapshotParts.STREAM, OWN_FORMAT})
  void theMachineGetsItsOwnPartsBackAndTheStreamStillHasTheSessions(String format)
      throws IOException {
    try (var replica = start("text", new Text(format))) {
      replica.submit("hello".getBytes(ISO_8859_1));
      replica.node().snapshot().join();

      try (SnapshotStore.Reading snapshot = replica.node().openSnapshot()) {
        SnapshotParts parts = snapshot.parts().orElseThrow();
        assertThat(parts.format()).isEqualTo(format);
        assertThat(parts.list()).map(SnapshotPart::name).containsExactly("prefix", "text");
        assertThat(read(snapshot.stream())).startsWith("dengmach").endsWith("hello");
      }
    }

    assertThatThrownBy(() -> start("other", new Text(format)))
        .isInstanceOf(StorageException.Inconsistent.class)
        .hasMessageContaining("\"text\"");
    Text restarted = new Text(format);
    start("text", restarted).close();
    assertThat(restarted.text).isEqualTo("hello");
    assertThat(restarted.restoredFrom).isEqualTo(format);
  }

  @ParameterizedTest
  @CsvSource({"stream, true", OWN_FORMAT + ", true", "stream, false"})
  void aCreatedSnapshotHasTheLengthOfItsBackup(String format, boolean asParts) throws IOException {
    Text machine = new Text(format);
    machine.writesParts = asParts;
    try (var replica = start("text", machine)) {
      replica.submit(new byte[200_000]);
      var admin = replica.admin().withDeadline(Duration.ofSeconds(60));
      var backup = new ByteArrayOutputStream();

      long declared = admin.createSnapshot().bytes();
      admin.saveSnapshot(backup);

      assertThat(declared).isEqualTo(backup.size());
    }
  }

  private Replica<Text, byte[], @Nullable Object> start(String name, Text machine) {
    var replica = Replica.builder(EngineConfig.of(directory), name, machine).start();
    replica.waitReady(Duration.ofSeconds(60));
    return replica;
  }

  private static String read(InputStream in) throws IOException {
    try (in) {
      return new String(in.readAllBytes(), ISO_8859_1);
    }
  }

  /// Registered in `META-INF/services`.
  public static final class TextConverter implements SnapshotParts.Converter {
    @Override
    public String format() {
      return OWN_FORMAT;
    }

    @Override
    public InputStream stream(SnapshotParts parts, long index, long term, long time) {
      return parts.open(parts.list().getFirst());
    }
  }

  /// Holds its last command.
  private static final class Text implements StateMachine {
    private final String format;
    private volatile boolean writesParts = true;
    private volatile String text = "";
    private volatile String restoredFrom = "";

    Text(String format) {
      this.format = format;
    }

    @Override
    public void apply(Batch batch) {
      for (int i = 0; i < batch.size(); i++) {
        if (batch.isCommand(i)) {
          text = new String(batch.command(i), ISO_8859_1);
          batch.complete(i, text);
        }
      }
    }

    @Override
    public boolean writesParts() {
      return writesParts;
    }

    @Override
    public Optional<View> view() {
      byte[] bytes = text.getBytes(ISO_8859_1);
      return Optional.of(
          new View() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
              out.write(bytes);
            }

            @Override
            public String writeParts(SnapshotParts.Writer parts) throws IOException {
              parts.write("text", this::writeTo);
              return format;
            }

            @Override
            public void close() {}
          });
    }

    @Override
    public void restore(InputStream snapshot, long index, long time) throws IOException {
      text = read(snapshot);
      restoredFrom = SnapshotParts.STREAM;
    }

    @Override
    public boolean canRestore(String offered) {
      return offered.equals(OWN_FORMAT);
    }

    @Override
    public void restoreParts(SnapshotParts parts, long index, long term, long time)
        throws IOException {
      text = read(parts.open(parts.list().getFirst()));
      restoredFrom = parts.format();
    }
  }
}
