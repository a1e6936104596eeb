package dengine.bench.etcd;

import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Abstracts the differences between the two servers: starting a node and measuring its heap.
sealed interface ServerProgram {

  String name();

  /// The command line of a node.
  ///
  /// @param node its place in `members`
  /// @param peer where it listens for peers; for d-engine the same as `client`
  /// @param members the addresses at which the nodes reach each other
  List<String> command(int node, Path data, String client, String peer, List<String> members);

  /// The bytes of a node's heap that are in use after a full collection.
  long liveHeap(long pid, String address) throws IOException;

  /// The environment variables of a node.
  default Map<String, String> environment() {
    return Map.of();
  }

  /// `dengine server` with its defaults, except for the settings in `environment`.
  record Dengine(String name, String launcher, Map<String, String> environment)
      implements ServerProgram {

    /// The launcher of this build.
    static final String LAUNCHER = System.getProperty("dengine.launcher", "bin/dengine");

    /// The variable that turns the history on or off.
    static final String HISTORY = "DENGINE__STORAGE__HISTORY__ENABLE";

    @Override
    public List<String> command(
        int node, Path data, String client, String peer, List<String> members) {
      return List.of(
          launcher,
          "server",
          "--node-id=" + (node + 1),
          "--listen=" + client,
          "--initial-cluster=" + initialCluster("", members),
          "--dir=" + data);
    }

    @Override
    public long liveHeap(long pid, String address) throws IOException {
      Launcher histogram =
          Launcher.program(Launcher.jdkTool("jcmd"), Long.toString(pid), "GC.class_histogram");
      return number("Total +\\d+ +(\\d+)", histogram.run().output());
    }
  }

  /// etcd with its defaults, but with enough quota for all versions of the large values that a run
  /// writes.
  record Etcd(String binary, Map<String, String> environment) implements ServerProgram {
    Etcd(String binary) {
      this(binary, Map.of());
    }

    @Override
    public String name() {
      return "etcd";
    }

    @Override
    public List<String> command(
        int node, Path data, String client, String peer, List<String> members) {
      return List.of(
          binary,
          "--name=" + (node + 1),
          "--data-dir=" + data,
          "--listen-client-urls=http://" + client,
          "--advertise-client-urls=http://" + client,
          "--listen-peer-urls=http://" + peer,
          "--initial-advertise-peer-urls=http://" + members.get(node),
          "--initial-cluster=" + initialCluster("http://", members),
          "--quota-backend-bytes=" + (8L << 30),
          "--log-level=error",
          "--enable-pprof");
    }

    @Override
    public long liveHeap(long pid, String address) throws IOException {
      URI profile = URI.create("http://" + address + "/debug/pprof/heap?gc=1&debug=1");
      try (InputStream text = profile.toURL().openStream()) {
        return number(
            "# HeapAlloc = (\\d+)", new String(text.readAllBytes(), StandardCharsets.UTF_8));
      }
    }
  }

  private static String initialCluster(String scheme, List<String> addresses) {
    return IntStream.range(0, addresses.size())
        .mapToObj(i -> (i + 1) + "=" + scheme + addresses.get(i))
        .collect(Collectors.joining(","));
  }

  static long number(String pattern, String text) throws IOException {
    Matcher found = Pattern.compile(pattern).matcher(text);
    if (!found.find()) {
      throw new IOException("the report about the server has no line like " + pattern);
    }
    return Long.parseLong(found.group(1));
  }
}
