package dengine.released.application;

import dengine.released.support.Facts;
import java.nio.file.Path;
import java.util.List;

/// Runs an application on the data in the working directory, and exits without a shutdown.
public final class ApplicationMain {

  private ApplicationMain() {}

  /// Takes a task, the addresses of the nodes, and the file to which it writes its facts.
  @SuppressWarnings("CatchAndPrintStackTrace") // the nodes' threads must not keep the JVM alive
  public static void main(String[] arguments) {
    int exitCode = 1;
    try {
      run(arguments[0], List.of(arguments[1].split(","))).write(Path.of(arguments[2]));
      exitCode = 0;
    } catch (Throwable failure) {
      failure.printStackTrace();
    }
    Runtime.getRuntime().halt(exitCode);
  }

  private static Facts run(String task, List<String> addresses) throws Exception {
    return switch (task) {
      case "ledger" -> Ledger.check(addresses.getFirst());
      case "catalog" -> new CatalogCluster(addresses).check();
      case "fill" -> new CatalogCluster(addresses).fill();
      case "back-up" -> new CatalogCluster(addresses).backUp();
      default -> throw new IllegalArgumentException("unknown task " + task);
    };
  }
}
