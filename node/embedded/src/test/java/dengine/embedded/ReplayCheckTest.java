package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.service.Command;
import dengine.engine.SnapshotOptions;
import dengine.engine.SnapshotPolicy;
import dengine.machine.Codec;
import dengine.machine.Service;
import dengine.machine.SimpleStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A replay stops the start only if it changes what the commands have done.
@Timeout(180)
final class ReplayCheckTest {
  record Add(int amount) implements Command<String> {}

  record Added(String text) {}

  static final class Till {
    int total;
  }

  private final MachineWarnings warnings = new MachineWarnings();

  @TempDir Path directory;

  @AfterEach
  void stopCollecting() {
    warnings.close();
  }

  private static Service<Till, Added> till(int factor, String receipt, String largeEvent) {
    return Service.of("till", Till::new, Added.class)
        .command(
            Add.class,
            (till, add, context) -> {
              till.total += factor * add.amount;
              context.publish(new Added(add.amount >= 10 ? largeEvent : ""));
              return receipt;
            });
  }

  /// Has no digest from a total of 10 on, like a node that is too busy to take one.
  private static long laggingDigest(Till till) {
    if (till.total >= 10) {
      throw new IllegalStateException("no digest");
    }
    return till.total;
  }

  /// Such a node leaves the same files as a crash.
  private EngineConfig config() {
    return EngineConfig.of(directory)
        .withDeadline(Duration.ofSeconds(60))
        .withSnapshots(SnapshotOptions.DEFAULT.withPolicy(SnapshotPolicy.onDemand()));
  }

  private int run(Service<Till, Added> service, int... amounts) {
    try (var node = ServiceReplica.start(config(), service)) {
      Arrays.stream(amounts).forEach(amount -> node.submit(new Add(amount)));
      return node.read(till -> till.total);
    }
  }

  private void assertRejected(Service<Till, Added> service, String difference) {
    assertThatThrownBy(() -> run(service)).hasMessageContaining(difference);
  }

  /// Release 0.5.0 wrote only the first of the two records in the file.
  private void keepWhatRelease050Wrote() throws IOException {
    Path file = directory.resolve("OUTCOMES");
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    int afterSums = 42 + 16 * bytes.get(41);
    int release = Byte.toUnsignedInt(bytes.get(afterSums + 28));
    Files.write(file, Arrays.copyOf(bytes.array(), afterSums + 29 + release + 4));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewDigestStartsUnlessTheStateHasChanged(boolean isOf050) throws IOException {
    run(till(1, "", ""), 5);
    if (isOf050) {
      keepWhatRelease050Wrote();
    } else {
      assertRejected(till(2, "", "").version(2).digest(till -> 7), "another state");
    }

    assertThat(run(till(1, "new text", "").version(2).digest(till -> 7))).isEqualTo(5);
  }

  @Test
  void anOwnDigestIsComparedOnlyWithinItsVersion() {
    run(till(1, "", "").digest(till -> till.total), 5);

    assertRejected(till(2, "", "").digest(till -> till.total), "another state");
    assertThat(run(till(1, "", "").version(2).digest(till -> -till.total), 1)).isEqualTo(6);
    assertThat(run(till(1, "", "").version(3))).isEqualTo(6);
  }

  @Test
  void aNewVersionWithItsOwnDigestCannotChangeARuleOfThePast() {
    run(till(1, "", "").digest(till -> till.total), 5);

    assertRejected(till(2, "", "").version(2).digest(till -> till.total), "another state");
    assertRejected(till(2, "", "").version(2).digest(till -> -till.total), "another state");
    assertRejected(till(2, "", "").version(2), "another state");
    assertThat(run(till(1, "new text", "").version(2).digest(till -> -till.total))).isEqualTo(5);
  }

  @Test
  void aDigestThatChangesWithoutAVersionStartsIfTheStateIsTheSame() {
    run(till(1, "", "").digest(till -> till.total), 5);

    assertThat(run(till(1, "", "").digest(till -> -till.total))).isEqualTo(5);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void otherResultsAreAWarningIfAllElseMatches(boolean isOf050) throws IOException {
    run(till(1, "ok", "a").digest(till -> till.total), 10);
    if (isOf050) {
      keepWhatRelease050Wrote();
    }

    assertRejected(till(2, "done", "a").digest(till -> till.total), "acknowledged data");
    assertRejected(till(1, "done", "b").digest(till -> till.total), "events");
    assertThat(run(till(1, "done", "a").digest(till -> till.total))).isEqualTo(10);
    assertThat(warnings.containing("event=replay-results-differ")).hasSize(1);
  }

  @Test
  void resultsThatDifferedBeforeTheLastDigestMayDifferAfterItButEventsMayNot() {
    run(till(1, "ok", "a").digest(ReplayCheckTest::laggingDigest), 1, 10);

    assertRejected(till(1, "done", "b").digest(ReplayCheckTest::laggingDigest), "events");
    assertThat(run(till(1, "done", "a").digest(ReplayCheckTest::laggingDigest))).isEqualTo(11);
  }

  @Test
  void otherResultsStopTheStartIfOnlyTheyTellOfTheState() {
    IntFunction<Service<Till, Added>> service =
        largeFactor ->
            Service.of("till", Till::new, Added.class)
                .command(
                    Add.class,
                    (till, add, context) -> {
                      till.total += (add.amount >= 10 ? largeFactor : 1) * add.amount;
                      return "total " + till.total;
                    })
                .digest(ReplayCheckTest::laggingDigest);
    run(service.apply(1), 1, 10);

    assertRejected(service.apply(2), "other results");
  }

  static final class Sum implements SimpleStateMachine<String, String> {
    private final int version;
    private final String receipt;
    private int sum;

    Sum(int version, String receipt) {
      this.version = version;
      this.receipt = receipt;
    }

    @Override
    public Codec<String> codec() {
      return Codec.string();
    }

    @Override
    public String apply(String amount) {
      sum += Integer.parseInt(amount);
      return receipt + sum;
    }

    @Override
    public OptionalLong digest() {
      return OptionalLong.of((long) sum * version);
    }

    @Override
    public int newestVersion() {
      return version;
    }

    @Override
    public void save(OutputStream out) throws IOException {
      out.write(sum);
    }

    @Override
    public void load(InputStream in) throws IOException {
      sum = in.read();
    }
  }

  @Test
  void aStateMachineMayChangeItsResultsAndThenItsDigest() {
    int total = 0;
    for (Sum release : new Sum[] {new Sum(1, "sum "), new Sum(1, "is "), new Sum(2, "is ")}) {
      try (var node = Replica.start(config(), () -> new Sum(release.version, release.receipt))) {
        assertThat(node.submit("1")).isEqualTo(release.receipt + ++total);
      }
    }
  }
}
