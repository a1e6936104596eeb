package dengine.cli.security;

import dengine.cli.context.CliCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import dengine.tls.TlsFileException;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `cert` command, which creates a certificate authority (CA) and node and client certificates.
@Command(
    name = "cert",
    description = {
      "Create TLS certificates: first a certificate authority (CA), then a"
          + " certificate for each node and client.",
      "This is sufficient for a small installation. You can also use your organization's CA."
    })
public final class CertCommand extends CliCommand {

  private static final Pattern NAME = Pattern.compile("[\\w@+-][\\w@.+-]{0,63}");

  /// A name, perhaps with a star, or an address of either kind.
  private static final Pattern HOST = Pattern.compile("[\\w.*-]+|[0-9a-fA-F.]*:[0-9a-fA-F.:]*:.*");

  private static final int LONGEST_DAYS = 36_500;

  @Command(
      name = "ca",
      description =
          "Create a certificate authority: ca.crt, which all nodes and clients need, and"
              + " ca.key, which must stay secret.")
  int ca(
      @Option(
              names = "--name",
              paramLabel = "NAME",
              defaultValue = "d-engine",
              description = "The name of the CA. Default: d-engine.")
          String name,
      @Option(
              names = "--days",
              paramLabel = "N",
              defaultValue = "3650",
              description = "Validity period in days. Default: 3650.")
          int days,
      @Mixin DirectoryOption location)
      throws IOException {
    CertificateAuthority.Issued issued = CertificateAuthority.create(name, days(days)).own();
    write(issued, location.directory, "ca");
    context.out().println("keep ca.key where no node or client can read it");
    return ExitCode.OK;
  }

  @Command(name = "node", description = "Create a node certificate: NAME.crt and NAME.key.")
  int node(
      @Parameters(
              paramLabel = "NAME",
              description = "The node's name, also used for the file names.")
          String name,
      @Option(
              names = "--host",
              required = true,
              split = ",",
              paramLabel = "HOST",
              description = "Host names and IP addresses by which clients reach the node.")
          List<String> hosts,
      @Option(
              names = "--peer-name",
              paramLabel = "NAME",
              defaultValue = NodeTls.PEER_NAME,
              description = "One of security.tls.peer_names. Default: ${DEFAULT-VALUE}.")
          String peerName,
      @Option(
              names = "--days",
              paramLabel = "N",
              defaultValue = "825",
              description = "Validity period in days. Default: 825.")
          int days,
      @Mixin DirectoryOption location)
      throws IOException {
    check(name);
    CertificateAuthority.Issued issued =
        authority(location.directory)
            .node(name, hosts.stream().map(CertCommand::host).toList(), peerName, days(days));
    write(issued, location.directory, name);
    return ExitCode.OK;
  }

  @Command(name = "client", description = "Create a client certificate: NAME.crt and NAME.key.")
  int client(
      @Parameters(paramLabel = "NAME", description = "The user name, also used for the file names.")
          String name,
      @Option(
              names = "--days",
              paramLabel = "N",
              defaultValue = "825",
              description = "Validity period in days. Default: 825.")
          int days,
      @Mixin DirectoryOption location)
      throws IOException {
    check(name);
    write(authority(location.directory).client(name, days(days)), location.directory, name);
    return ExitCode.OK;
  }

  /// Where the files are.
  static final class DirectoryOption {
    @Option(
        names = {"-d", "--dir"},
        paramLabel = "DIR",
        description =
            "The directory that contains ca.crt and ca.key and receives the new files."
                + " Default: the current directory.")
    Path directory = Path.of(".");
  }

  private static void check(String name) {
    if (!NAME.matcher(name).matches() || name.equals("ca")) {
      throw CommandException.usage(
          "name \""
              + name
              + "\": must be 1 to 64 letters, digits or . _ - + @, and must not be ca");
    }
  }

  private static String host(String given) {
    String host = given.strip();
    if (!HOST.matcher(host).matches()) {
      throw CommandException.usage(
          "--host \"" + host + "\": specify host names or IP addresses, without ports or brackets");
    }
    return host;
  }

  private static Duration days(int days) {
    if (days < 1 || days > LONGEST_DAYS) {
      throw CommandException.usage("--days " + days + ": must be from 1 to " + LONGEST_DAYS);
    }
    return Duration.ofDays(days);
  }

  private static CertificateAuthority authority(Path directory) {
    try {
      return CertificateAuthority.read(directory.resolve("ca.crt"), directory.resolve("ca.key"));
    } catch (TlsFileException e) {
      throw CommandException.usage(
          e.getMessage() + "; create a certificate authority with 'dengine cert ca'");
    }
  }

  private void write(CertificateAuthority.Issued issued, Path directory, String name)
      throws IOException {
    Path certificate = directory.resolve(name + ".crt");
    Path key = directory.resolve(name + ".key");
    try {
      Files.createDirectories(directory);
      issued.write(certificate, key);
    } catch (FileAlreadyExistsException e) {
      throw CommandException.usage(
          e.getFile() + " already exists and is never overwritten; nothing was changed");
    }
    context.out().println(certificate);
    context.out().println(key);
  }
}
