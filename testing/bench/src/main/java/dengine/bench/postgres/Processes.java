package dengine.bench.postgres;

import dengine.bench.tables.LoadProcess;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Some child processes and their descendants, on Linux.
record Processes(List<ChildProcess> roots) {

  private static final double TICKS_PER_SECOND = 100;

  /// The position of `utime` after the name in a `stat` file. `stime`, `cutime` and `cstime`
  /// follow it.
  private static final int USER_TIME = 11;

  static Processes of(List<LoadProcess> children) {
    return new Processes(children.stream().map(LoadProcess::process).toList());
  }

  /// Uses one command, so that no node runs alone and times out. A descendant may have exited
  /// meanwhile, so the command's exit code means nothing.
  void signal(String name) {
    String pids = pids().collect(Collectors.joining(" "));
    var _ = Launcher.program("sh", "-c", "kill -s " + name + " " + pids).run();
  }

  /// Includes descendants that have exited, such as PostgreSQL's vacuum workers.
  double cpuSeconds() {
    return pids()
        .flatMap(pid -> stat(Path.of("/proc", pid)))
        .mapToDouble(stat -> seconds(stat, 4))
        .sum();
  }

  double jitSeconds() {
    return roots.stream()
        .flatMap(root -> Stream.ofNullable(new File("/proc/" + root.pid() + "/task").listFiles()))
        .flatMap(Stream::of)
        .flatMap(thread -> stat(thread.toPath()))
        .filter(stat -> stat.contains(" CompilerThre"))
        .mapToDouble(stat -> seconds(stat, 2))
        .sum();
  }

  private Stream<String> pids() {
    return roots.stream()
        .filter(ChildProcess::isAlive)
        .flatMap(root -> ProcessHandle.of(root.pid()).stream())
        .flatMap(root -> Stream.concat(Stream.of(root), root.descendants()))
        .map(process -> String.valueOf(process.pid()));
  }

  private static Stream<String> stat(Path directory) {
    try {
      return Stream.of(Files.readString(directory.resolve("stat")));
    } catch (IOException exited) {
      return Stream.empty();
    }
  }

  private static double seconds(String stat, int fields) {
    String[] values = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return Stream.of(values).skip(USER_TIME).limit(fields).mapToLong(Long::parseLong).sum()
        / TICKS_PER_SECOND;
  }
}
