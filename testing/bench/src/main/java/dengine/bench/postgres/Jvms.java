package dengine.bench.postgres;

import dengine.bench.tables.LoadProcess;
import dengine.chaos.cluster.Await;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// The JVMs of one [Contender]: three nodes, a client, or both. The benchmark's thread owns them.
final class Jvms implements AutoCloseable {

  private final String name;
  private final String classPath;
  private final List<String> nodeOptions;
  private final List<String> clientOptions;

  /// The nodes in the order of their ids, and then the client.
  private final List<LoadProcess> children = new ArrayList<>();

  /// @param classPath empty, or ends with a separator; it takes precedence over this program's
  Jvms(String name, String classPath, List<String> nodeOptions, List<String> clientOptions) {
    this.name = name;
    this.classPath = classPath;
    this.nodeOptions = nodeOptions;
    this.clientOptions = clientOptions;
  }

  boolean runBaseline() {
    return !classPath.isEmpty();
  }

  void startNode(Class<?> main, String... arguments) {
    launch("node" + (children.size() + 1), nodeOptions, main, arguments);
  }

  void startClient(Class<?> main, String... arguments) {
    launch("client", clientOptions, main, arguments);
  }

  List<LoadProcess> nodes() {
    return children.subList(0, 3);
  }

  LoadProcess client() {
    return children.getLast();
  }

  Processes processes() {
    return Processes.of(children);
  }

  /// A resumed cluster holds an election, but only node 1 has compiled a leader's code.
  void awaitFirstNodeLeads() {
    Await.await("node 1 of " + name + " as the leader", Contender.PATIENCE)
        .until(
            () -> {
              int leader =
                  nodes().stream().map(node -> node.order("catch-up")).toList().indexOf("leader");
              if (leader > 0) {
                nodes().get(leader).order("hand-over");
              }
              return leader == 0;
            });
  }

  /// Lets the JVMs exit, so that a profiling agent can write its file.
  @Override
  public void close() {
    processes().signal("CONT");
    for (LoadProcess child : children.reversed()) {
      try (child) {
        child.process().terminate();
        var _ = child.process().exitsWithin(Duration.ofSeconds(20));
      }
    }
  }

  private void launch(String role, List<String> extra, Class<?> main, String... arguments) {
    String label = name + "-" + role;
    // The CPU time of a compiler thread could not be read after it has exited.
    var options =
        new ArrayList<>(
            List.of(
                "-Xmx3g",
                "-XX:+UseCompactObjectHeaders",
                "-XX:-UseDynamicNumberOfCompilerThreads"));
    options.addAll(LoadProcess.INLINING);
    extra.forEach(option -> options.add(option.replace("{name}", label)));
    options.addAll(List.of("-cp", classPath + System.getProperty("java.class.path")));
    ChildProcess process =
        Launcher.java(options, main.getName(), arguments).inheritErrors().start();
    children.add(new LoadProcess(process));
    System.out.println("  " + label + " is process " + process.pid());
  }
}
