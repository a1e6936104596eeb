package dengine.released.archive;

import static java.util.stream.Collectors.joining;

import dengine.released.support.Workspace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The nodes of an archive. Node N has the directory `node-N` and the Nth port.
///
/// @param rocksDbPorts the ports of the nodes that use RocksDB
/// @param backup whether the archive has a backup instead of data directories
record Layout(List<Integer> ports, Set<Integer> rocksDbPorts, boolean backup) {

  static final String DATA = "data.tar.gz";
  static final String EXPECTED = "expected.json";
  static final String BACKUP = "backup.snap";

  static Layout inMemory(Integer... ports) {
    return new Layout(List.of(ports), Set.of(), false);
  }

  static Layout restored(int port) {
    return new Layout(List.of(port), Set.of(), true);
  }

  Layout withRocksDbOn(int port) {
    return new Layout(ports, Set.of(port), backup);
  }

  /// The files that the archive contains.
  List<String> files() {
    return backup ? List.of(BACKUP) : ids().mapToObj(id -> "node-" + id).toList();
  }

  String endpoints() {
    return ids().mapToObj(this::address).collect(joining(","));
  }

  /// Such as `memory@127.0.0.1:21837`, for each node.
  Stream<String> storesAndAddresses() {
    return ids().mapToObj(id -> (usesRocksDb(id) ? "rocksdb@" : "memory@") + address(id));
  }

  /// Unpacks the data directories, or restores one from the backup.
  void unpack(Path stored, Workspace workspace) {
    workspace.unpack(stored.resolve(DATA));
    if (backup) {
      String restore = "snapshot restore " + BACKUP + " --dir node-1 --members " + members();
      workspace.dengine(restore).run().requireSuccess();
    }
  }

  /// Starts a server for each node, and waits until all have a leader.
  void start(Workspace workspace, String... settings) throws IOException {
    for (int id : ids().toArray()) {
      StringBuilder server = new StringBuilder();
      server.append("server --dir node-%d --node-id %d --listen %s".formatted(id, id, address(id)));
      if (!backup) {
        server.append(" --initial-cluster ").append(members());
        server.append(" --set raft.snapshot.retained_log_entries=0");
      }
      if (ports.size() > 1) {
        server.append(" --set raft.election.election_timeout_min=3s");
      }
      if (usesRocksDb(id)) {
        server.append(" --set storage.state_machine=rocksdb");
      }
      for (String setting : settings) {
        server.append(" --set ").append(setting);
      }
      workspace.start(server.toString());
    }
    workspace.awaitServers();
  }

  private boolean usesRocksDb(int id) {
    return rocksDbPorts.contains(ports.get(id - 1));
  }

  private String members() {
    return ids().mapToObj(id -> id + "=" + address(id)).collect(joining(","));
  }

  private String address(int id) {
    return "127.0.0.1:" + ports.get(id - 1);
  }

  private IntStream ids() {
    return IntStream.rangeClosed(1, ports.size());
  }
}
