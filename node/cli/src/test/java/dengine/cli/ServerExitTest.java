package dengine.cli;

import static dengine.api.MembershipChangeRefusedException.Reason.WOULD_LOSE_QUORUM;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.ClusterUnavailableException;
import dengine.api.EngineStoppedException;
import dengine.api.InvalidRequestException;
import dengine.api.MembershipChangeRefusedException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// A server's exit codes agree with the systemd unit.
final class ServerExitTest {
  @Test
  void systemdRestartsANodeAfterAFailureThatMayPass() throws IOException {
    List<Integer> codes =
        codes(
            new OutOfMemoryError("unable to create native thread"),
            new EngineStoppedException("stopped", new IOException(new OutOfMemoryError("direct"))),
            new ClusterUnavailableException("no member responds"),
            new MembershipChangeRefusedException(WOULD_LOSE_QUORUM, "a voter is down"),
            new StackOverflowError(),
            new UncheckedIOException(new BindException()));

    assertThat(codes).containsExactly(3, 3, 5, 5, 70, 75).doesNotContainAnyElementsOf(permanent());
  }

  @Test
  void systemdLeavesANodeStoppedThatNeedsAnOperator() throws IOException {
    List<Integer> codes =
        codes(
            new InvalidRequestException("node 4 was removed from its cluster"),
            new EngineStoppedException("stopped", new IOException("sync failed")),
            new UncheckedIOException(new IOException("read-only file system")));

    assertThat(codes).containsExactly(78, 74, 74).isSubsetOf(permanent());
  }

  private static List<Integer> codes(Throwable... failures) {
    return Stream.of(failures).map(e -> Failure.of(ServerExit.classify(e)).exitCode()).toList();
  }

  private static List<Integer> permanent() throws IOException {
    return Files.readAllLines(Path.of("../../deploy/dengine.service")).stream()
        .filter(line -> line.startsWith("RestartPreventExitStatus="))
        .flatMap(line -> Stream.of(line.split("[= ]", -1)).skip(1))
        .map(Integer::valueOf)
        .toList();
  }
}
