package dengine.bench.etcd;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Timer;
import java.util.TimerTask;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A temporary directory for the data of one cluster. It deletes the data even after a failure or
/// Ctrl-C, and ends this process before the disk is full. Logs are kept unless the run succeeded.
///
/// The methods are synchronized because a shutdown hook may run at the same time as [#close].
final class ScratchDirectory implements AutoCloseable {

  /// The free space below which the run is aborted.
  static final long RESERVE_BYTES = 2_000_000_000L;

  private final Path path;
  private final Timer watchdog = new Timer("free-space", true);
  private @Nullable ServerCluster cluster;
  private boolean succeeded;
  private boolean closed;

  ScratchDirectory(Path parent) throws IOException {
    path = Files.createTempDirectory(parent, "dengine-bench-");
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "delete-data"));
    watchdog.schedule(
        new TimerTask() {
          @Override
          public void run() {
            if (parent.toFile().getUsableSpace() < RESERVE_BYTES) {
              System.err.println("aborting, because " + parent + " is almost full");
              System.exit(74);
            }
          }
        },
        0,
        500);
  }

  Path path() {
    return path;
  }

  /// Starts the cluster, which runs until this directory is closed.
  synchronized ServerCluster start(ServerProgram program, int nodes) throws IOException {
    cluster = new ServerCluster(program, nodes, path);
    return cluster;
  }

  /// Lets [#close] delete the logs too.
  synchronized void markSucceeded() {
    succeeded = true;
  }

  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    watchdog.cancel();
    if (cluster != null) {
      cluster.close();
    }
    // This includes commands that are still writing a backup.
    ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
    try (Stream<Path> files = Files.walk(path)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        // The logs are two levels down, next to the data directories.
        boolean isData = file.getNameCount() > path.getNameCount() + 2;
        if (succeeded || isData || (Files.isRegularFile(file) && !isLog(file))) {
          Files.deleteIfExists(file);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot delete " + path, e);
    }
    if (!succeeded) {
      System.err.println("the data was deleted; the logs are in " + path);
    }
  }

  private static boolean isLog(Path file) {
    return file.toString().endsWith(".log");
  }
}
