package dengine.bench.peers;

import dengine.bench.peers.nodes.Side;
import dengine.engine.file.PortableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The processes and directories of a run. They are removed when it ends, even after Ctrl-C.
///
/// Synchronized because the shutdown hook closes it while the main thread still runs.
final class Workspace implements AutoCloseable {

  private static final String PREFIX = "dengine-peers-";
  private static final Path SHARED_MEMORY = Path.of("/dev/shm");

  private final Path disk;
  private final List<Path> directories = new ArrayList<>();
  private final List<SideProcess> processes = new ArrayList<>();
  private boolean closed;

  private Workspace(Path disk) {
    this.disk = disk;
  }

  static Workspace in(Path disk) {
    Workspace workspace = new Workspace(disk.toAbsolutePath());
    Runtime.getRuntime().addShutdownHook(new Thread(workspace::close));
    return workspace;
  }

  synchronized SideProcess start(Side side, String classPath) throws IOException {
    if (closed) {
      throw new IOException("interrupted");
    }
    Path data = newDirectory(disk);
    // Aeron's buffers are mapped files, which it keeps in shared memory where there is some.
    Path buffers =
        side == Side.AERON && Files.isWritable(SHARED_MEMORY) ? newDirectory(SHARED_MEMORY) : data;
    SideProcess process = SideProcess.start(side, classPath, data, buffers);
    processes.add(process);
    return process;
  }

  private Path newDirectory(Path parent) throws IOException {
    Path directory = Files.createTempDirectory(parent, PREFIX);
    directories.add(directory);
    return directory;
  }

  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    processes.forEach(SideProcess::kill);
    for (Path directory : directories) {
      try {
        PortableFiles.deleteTree(directory);
      } catch (IOException failure) {
        System.err.println("peers: could not remove " + directory + ": " + failure);
      }
    }
  }
}
