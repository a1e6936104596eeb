package dengine.grpc.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dengine.kv.access.Caller;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AuditFileTest {
  private static final Logger LOGGER = Logger.getLogger(AuditFile.class.getName());

  @TempDir Path directory;
  private final List<String> logged = new ArrayList<>();

  @BeforeEach
  void listen() {
    LOGGER.setFilter(line -> !logged.add(line.getMessage()));
  }

  @AfterEach
  void stopListening() {
    LOGGER.setFilter(null);
  }

  @Test
  void aFileReceivesTheAuditLogWhileItIsOpen() throws IOException {
    Path path = directory.resolve("new/audit.log");

    for (String key : List.of("first", "second")) {
      AuditFile file = AuditFile.open(path);
      try (file) {
        assertThat(AuditLog.isOn()).isTrue();
        AuditLog.write(new Caller("ada", 1), "10.0.0.1", "put", key, "ok");
      }
      AuditLog.write(Caller.NOBODY, "10.0.0.1", "put", "too late", "ok");
    }

    assertThat(AuditLog.isOn()).isFalse();
    assertThat(Files.readAllLines(path))
        .allMatch(
            line -> line.matches("ts=\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}Z .*"));
    assertThat(texts(path))
        .containsExactly(
            "user=ada from=10.0.0.1 call=put what=first result=ok",
            "user=ada from=10.0.0.1 call=put what=second result=ok");
  }

  @Test
  void rotationKeepsTheTenNewestOldFiles() throws IOException {
    try (AuditFile file = AuditFile.open(path(""), 1)) {
      for (int line = 1; line <= 13; line++) {
        file.append("line " + line);
      }
    }

    assertThat(texts(path(""))).containsExactly("line 13");
    for (int old = 1; old <= 10; old++) {
      assertThat(texts(path("." + old))).containsExactly("line " + (13 - old));
    }
    assertThat(path(".11")).doesNotExist();
  }

  @Test
  void theLinesOfAnEarlierRunCountTowardsTheLimit() throws IOException {
    Files.writeString(path(""), "ts=0 " + "x".repeat(100) + "\n");

    try (AuditFile file = AuditFile.open(path(""), 100)) {
      file.append("a");
      file.append("b");
    }

    assertThat(texts(path(""))).containsExactly("a", "b");
    assertThat(texts(path(".1"))).hasSize(1);
  }

  @Test
  void aFailedRotationLosesNoLine() throws IOException {
    for (int old = 1; old <= 9; old++) {
      Files.createFile(path("." + old));
    }
    Files.createDirectories(path(".10").resolve("not empty"));

    try (AuditFile file = AuditFile.open(path(""), 1)) {
      file.append("a");
      file.append("b");
    }

    assertThat(texts(path(""))).containsExactly("a", "b");
    assertThat(logged).singleElement().asString().startsWith("event=audit-file-not-rotated");
  }

  @Test
  void aFullDiskIsReportedOnceAndFailsNoRequest() {
    Path full = Path.of("/dev/full");
    assumeTrue(Files.isWritable(full));

    try (AuditFile file = AuditFile.open(full)) {
      file.append("a");
      file.append("b");
    }

    assertThat(logged).singleElement().asString().startsWith("event=audit-lines-lost");
  }

  @Test
  void anInterruptedCallerDoesNotCloseTheFile() throws IOException {
    try (AuditFile file = AuditFile.open(path(""))) {
      Thread.currentThread().interrupt();
      file.append("a");
      assertThat(Thread.interrupted()).isTrue();
      file.append("b");
    }

    assertThat(texts(path(""))).containsExactly("a", "b");
  }

  @Test
  void aPathThatCannotBeWrittenIsRejected() {
    assertThatThrownBy(() -> AuditFile.open(directory))
        .isInstanceOf(UncheckedIOException.class)
        .hasMessageContainingAll(directory.toString(), "security.audit_file");
    assertThat(AuditLog.isOn()).isFalse();
  }

  @Test
  void twoNodesCannotShareAFile() {
    AuditFile first = AuditFile.open(path(""));
    try (first) {
      assertThatThrownBy(() -> AuditFile.open(directory.resolve("./audit.log")))
          .hasMessageContaining("another node in this process writes it");
    }
  }

  private Path path(String suffix) {
    return directory.resolve("audit.log" + suffix);
  }

  private static List<String> texts(Path file) throws IOException {
    return Files.readAllLines(file).stream().map(l -> l.substring(l.indexOf(' ') + 1)).toList();
  }
}
