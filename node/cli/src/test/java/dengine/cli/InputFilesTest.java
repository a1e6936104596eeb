package dengine.cli;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The files that commands read: the client's file, passwords and standard input.
final class InputFilesTest {

  @TempDir Path home;
  private final Shell shell = new Shell();

  private Path clientFile(String text) throws IOException {
    shell.environment.put("HOME", home.toString());
    shell.environment.put("DENGINE_CLIENT_CONFIG", "~/etc/client.toml");
    return Files.writeString(
        Files.createDirectories(home.resolve("etc")).resolve("client.toml"), text);
  }

  @Test
  void clientFileWithABrokenInlineTableIsRejected() throws IOException {
    clientFile("endpoints = [\n  { id = 1,#a\027b\" }, {c = \"b:2\", d = 4 }\n]\n");

    assertThat(shell.run("put", "k", "v")).isNotZero();

    assertThat(shell.err).contains("client.toml", "not valid TOML");
  }

  @Test
  void clientFileAcceptsListsAndTheHomeDirectory() throws IOException {
    Files.writeString(home.resolve("pw"), "top secret\n");
    clientFile("endpoints = ['a:1', 'b:2']\nuser = 'ada'\npassword_file = '~/pw'\ntls_ca = '~/ca'");

    assertThat(shell.run("put", "k", "v")).as(shell.err).isZero();

    assertThat(shell.endpoints).containsExactly("a:1", "b:2");
    assertThat(new String(shell.security.password())).isEqualTo("top secret");
    assertThat(shell.security.files().orElseThrow().authority()).hasValue(home.resolve("ca"));
  }

  @Test
  void invalidEndpointsShowTheValidForms() throws IOException {
    for (String value : List.of("[]", "[9081]", "9081")) {
      Path file = clientFile("endpoints = " + value);

      assertThat(shell.run("get", "k")).isEqualTo(2);
      assertThat(shell.err).contains(file + ": endpoints must be \"host:port\" or [");
    }
  }

  @Test
  void emptyFilesAreNamed() throws IOException {
    String empty = clientFile("\uFEFF\r\n").toString();

    assertThat(shell.run("put", "k", "v")).isZero();
    assertThat(shell.err).hasLineCount(1).contains(empty + ": the configuration file is empty");
    assertThat(shell.run("get", "k", "--user", "ada", "--password-file", empty)).isEqualTo(78);
    assertThat(shell.err).contains(empty + ": the password is empty");
    assertThat(shell.run("user", "add", "ada", "--new-password-file", "-")).isEqualTo(2);
    assertThat(shell.err).contains("standard input: the password is empty");
  }

  @Test
  void passwordFromStandardInputServesEveryConnectionOfACommand() {
    for (var charset : List.of(UTF_8, UTF_16LE)) {
      shell.input = "\uFEFFsécret\r\n".getBytes(charset);

      assertThat(shell.run("drain", "1", "--user", "ada", "--password-file", "-")).isZero();

      assertThat(new String(shell.security.password())).isEqualTo("sécret");
    }
  }

  @Test
  void longerDefaultTimeoutWithAPasswordAppliesToSnapshots() {
    shell.environment.put("DENGINE_PASSWORD", "top secret");

    assertThat(shell.run("snapshot", "create", "--user", "ada")).isZero();

    assertThat(shell.admin.deadlines).first().isEqualTo(Duration.ofSeconds(20));
  }

  @Test
  void standardInputCannotBeBothValueAndPassword() {
    shell.input = "top secret\n".getBytes(UTF_8);

    assertThat(shell.run("put", "k", "-", "--user", "ada", "--password-file", "-")).isEqualTo(2);

    assertThat(shell.err).contains("two arguments read standard input");
    assertThat(shell.run("get", "k")).isEqualTo(1);
  }

  @Test
  void oversizedTransactionIsRejectedInsteadOfTruncated() {
    shell.input = new byte[(64 << 20) + 1];

    assertThat(shell.run("txn")).isEqualTo(2);

    assertThat(shell.err).contains("standard input: larger than 65536 KiB");
  }
}
