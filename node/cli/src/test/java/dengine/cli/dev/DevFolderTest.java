package dengine.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.embedded.EmbeddedEngine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The directory of a development cluster, when it starts again and when it ends.
final class DevFolderTest {

  @TempDir Path scratch;

  @Test
  void directoriesOfStoppedNodesAreDeleted() throws IOException {
    DevFolder directory = new DevFolder(scratch.resolve("cluster"));
    for (DevNode node : directory.prepare(3)) {
      Files.createDirectories(node.data());
      Files.createFile(node.data().resolve("LOCK"));
    }

    directory.delete();

    assertThat(directory.path()).doesNotExist();
  }

  @Test
  void aSingleNodeDataDirectoryIsRejectedAndLeftUnchanged() throws IOException {
    try (EmbeddedEngine engine = EmbeddedEngine.start(scratch.resolve("data"))) {
      assertThat(engine.nodeId()).isEqualTo(1);
    }
    DevNode node = new DevFolder(scratch.resolve("cluster")).prepare(1).getFirst();
    List<Path> before = all();

    assertThatThrownBy(() -> new DevFolder(scratch.resolve("data")).prepare(0))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(scratch.resolve("data") + " is the data directory of a single node")
        .hasMessageContaining("it has IDENTITY")
        .hasMessageEndingWith("start the node with its original command");
    assertThatThrownBy(() -> new DevFolder(node.folder()).prepare(0))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("it has dengine.toml")
        .hasMessageEndingWith("start the node with its original command");

    assertThat(all()).isEqualTo(before);
    assertThat(new DevFolder(scratch.resolve("cluster")).prepare(0)).hasSize(1);
  }

  private List<Path> all() throws IOException {
    try (Stream<Path> files = Files.walk(scratch)) {
      return files.sorted().toList();
    }
  }

  @Test
  void nodesListenWhereTheManualSaysIfThesePortsAreFree() throws IOException {
    List<DevNode> nodes = new DevFolder(scratch.resolve("cluster")).prepare(3);

    for (DevNode node : nodes) {
      int documented = 9080 + node.id();
      assertThat(node.port()).isPositive();
      if (node.port() != documented) {
        // Another process has it, such as a development cluster on this machine.
        assertThatThrownBy(
                () -> new ServerSocket(documented, 1, InetAddress.getLoopbackAddress()).close())
            .isInstanceOf(IOException.class);
      }
    }
  }

  @Test
  void nodesKeepTheirPorts() throws IOException {
    DevFolder directory = new DevFolder(scratch.resolve("cluster"));

    List<DevNode> nodes = directory.prepare(3);

    assertThat(nodes.stream().flatMap(node -> Stream.of(node.port(), node.httpPort())))
        .doesNotHaveDuplicates();
    assertThat(directory.prepare(0)).isEqualTo(nodes);
  }

  @Test
  void nodesOfAnOlderDirectoryWithoutAnHttpPortGetOneEach() throws IOException {
    DevFolder directory = new DevFolder(scratch.resolve("cluster"));
    List<DevNode> before = directory.prepare(3);
    for (DevNode node : before) {
      String written = Files.readString(node.configFile());
      Files.writeString(node.configFile(), written.substring(0, written.indexOf("[monitoring]")));
    }

    List<DevNode> nodes = directory.prepare(0);

    assertThat(nodes.stream().map(DevNode::port))
        .isEqualTo(before.stream().map(DevNode::port).toList());
    assertThat(nodes.stream().flatMap(node -> Stream.of(node.port(), node.httpPort())))
        .doesNotHaveDuplicates()
        .allMatch(port -> port > 0);
    assertThat(directory.prepare(0)).isEqualTo(nodes);
  }

  @Test
  void anHttpPortThatIsInUseIsReplaced() throws IOException {
    DevFolder directory = new DevFolder(scratch.resolve("cluster"));
    DevNode before = directory.prepare(3).get(1);
    DevNode node;
    try (FreePorts other = new FreePorts()) {
      assertThat(other.take(before.httpPort())).isEqualTo(before.httpPort());

      node = directory.prepare(0).get(1);
    }

    assertThat(node.port()).isEqualTo(before.port());
    assertThat(node.httpPort()).isNotEqualTo(before.httpPort());
    assertThat(Files.readString(node.configFile())).contains(node.httpAddress());
  }

  @Test
  void aClusterWithARunningNodeIsRejected() throws IOException {
    DevFolder directory = new DevFolder(scratch.resolve("cluster"));
    DevNode node = directory.prepare(3).get(1);
    Files.createDirectories(node.data());
    try (FileChannel file = open(node.data().resolve("LOCK"));
        FileLock held = file.lock()) {
      assertThat(held.isValid()).isTrue();

      assertThatThrownBy(() -> directory.prepare(0))
          .isInstanceOf(IOException.class)
          .hasMessage(
              "node 2 of %s is already running at %s; nothing was changed: stop it, or choose"
                  + " another directory",
              directory.path(), node.address());
    }
    assertThat(directory.prepare(0)).hasSize(3);
  }

  private static FileChannel open(Path lock) throws IOException {
    return FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  @Test
  void dataOfANodeThatTheUserRestartedAndThatStillRunsIsKept() throws IOException {
    DevFolder directory = new DevFolder(scratch.resolve("cluster"));
    DevNode node = directory.prepare(3).get(1);
    Files.createDirectories(node.data());
    Path lock = node.data().resolve("LOCK");
    try (FileChannel file = open(lock);
        FileLock held = file.lock()) {
      assertThat(held.isValid()).isTrue();

      assertThat(directory.stillRunning())
          .contains("node 2 was started manually and is still running at " + node.address());
      assertThatThrownBy(directory::delete)
          .isInstanceOf(IOException.class)
          .hasMessageContaining("node 2 was started manually and is still running")
          .hasMessageContaining(directory.path().toString());
    }
    assertThat(lock).exists();
  }

  @Test
  void rejectedStartLeavesNoCertificatesBehind() throws IOException {
    DevFolder directory = new DevFolder(scratch.resolve("cluster"));
    DevNode node = directory.prepare(3).get(0);
    Files.createDirectories(node.data());
    try (FileChannel file = open(node.data().resolve("LOCK"));
        FileLock held = file.lock()) {
      assertThat(held.isValid()).isTrue();
      assertThatThrownBy(() -> directory.prepare(0, true)).isInstanceOf(IOException.class);
    }
    assertThat(directory.path().resolve("tls")).doesNotExist();
  }

  @Test
  void certificatesAreRecreatedAfterAnInterruptedStart() throws IOException {
    Path cluster = scratch.resolve("cluster");
    var _ = new DevFolder(cluster).prepare(1, true);
    Files.delete(cluster.resolve("tls").resolve("client.crt"));

    var _ = new DevFolder(cluster).prepare(1, true);

    assertThat(cluster.resolve("tls").resolve("client.crt")).isNotEmptyFile();
  }
}
