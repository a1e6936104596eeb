package dengine.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.cli.CommandProcess;
import dengine.cli.Shell;
import dengine.cli.context.GrpcConnector;
import dengine.client.GrpcClient;
import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A backup during which the server is killed, with a real process.
@Timeout(value = 180, unit = TimeUnit.SECONDS)
@Tag("slow")
final class SaveAcrossCrashTest {

  private static final int VALUES = 64;
  private static final int VALUE_BYTES = 1 << 20;

  @TempDir Path scratch;

  private ChildProcess server(String address) throws Exception {
    ChildProcess server =
        CommandProcess.start(
            scratch, "server", "--dir", scratch.resolve("data").toString(), "--listen", address);
    server.awaitLine("event=started");
    return server;
  }

  @Test
  void aSaveDuringWhichTheServerIsKilledIsCompleteAfterItsRestart() throws Exception {
    String address = TestPorts.address();
    Path file = scratch.resolve("backup");
    Shell shell = new Shell();
    shell.connector = new GrpcConnector();
    CompletableFuture<Integer> save;
    try (ChildProcess _ = server(address)) {
      fill(address);
      save =
          CompletableFuture.supplyAsync(
              () -> shell.run("snapshot", "save", file.toString(), "-e", address),
              task -> Thread.ofPlatform().daemon().start(task));
      awaitFirstBytes(save);
    } // killed

    try (ChildProcess _ = server(address)) {
      assertThat(save.get(120, TimeUnit.SECONDS)).as(() -> shell.err).isZero();
    }

    assertThat(shell.err).contains("download failed after", "retrying (2 of 3)");
    assertThat(Files.size(file)).isGreaterThan((long) VALUES * VALUE_BYTES);
    assertThat(shell.run("snapshot", "verify", file.toString())).isZero();
    assertThat(parts()).isEmpty();
  }

  private static void fill(String address) {
    byte[] value = new byte[VALUE_BYTES];
    new Random(1).nextBytes(value);
    try (GrpcClient client =
        GrpcClient.builder(address).deadline(Duration.ofSeconds(60)).connect()) {
      for (int i = 0; i < VALUES; i++) {
        var _ = client.put(Bytes.of("k" + i), Bytes.of(value));
      }
    }
  }

  private void awaitFirstBytes(CompletableFuture<Integer> save) {
    // Every millisecond: the save must not complete before the server is killed.
    Awaitility.await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(1))
        .until(() -> save.isDone() || hasBytes());
  }

  private boolean hasBytes() throws IOException {
    for (Path part : parts()) {
      if (Files.size(part) > 0) {
        return true;
      }
    }
    return false;
  }

  private List<Path> parts() throws IOException {
    try (Stream<Path> all = Files.list(scratch)) {
      return all.filter(path -> path.toString().endsWith(".part")).toList();
    }
  }
}
