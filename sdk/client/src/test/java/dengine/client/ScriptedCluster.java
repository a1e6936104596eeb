package dengine.client;

import com.google.protobuf.ByteString;
import dengine.proto.v1.Record;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Several [ScriptedServer]s over one store, one of which leads.
final class ScriptedCluster implements AutoCloseable {

  final Map<ByteString, Record> store =
      new TreeMap<>(Comparator.comparing(ByteString::toStringUtf8));
  final Map<Integer, ScriptedServer> nodes = new TreeMap<>();
  volatile long id = 7;
  volatile int leader = 1;

  /// The identity that the servers state; 0 for none.
  volatile long identity;

  /// Whether the servers name the leader when a session begins.
  volatile boolean welcomeNamesLeader;

  /// Whether rejections name the leader.
  volatile boolean hints = true;

  /// Whether the nodes know each other by other addresses than clients do.
  volatile boolean internalAddresses;

  /// The largest value that servers announce; 0 if they announce none.
  volatile int maxValueBytes;

  /// The largest request that servers announce.
  volatile int maxRequestBytes = ScriptedServer.MAX_REQUEST_BYTES;

  long revision;

  ScriptedCluster(int size) throws IOException {
    for (int id = 1; id <= size; id++) {
      nodes.put(id, new ScriptedServer(id, this));
    }
  }

  ScriptedServer node(int id) {
    return nodes.get(id);
  }

  String advertised(ScriptedServer node) {
    return internalAddresses ? "node-" + node.id + ".invalid:1" : node.address();
  }

  String endpoints() {
    return nodes.values().stream().map(ScriptedServer::address).collect(Collectors.joining(","));
  }

  GrpcClient connect() {
    return clientOf(endpoints()).connect();
  }

  /// The default deadline of five seconds is too short for a busy machine.
  static GrpcClient.Builder clientOf(String endpoints) {
    return GrpcClient.builder(endpoints).deadline(Duration.ofSeconds(40));
  }

  @Override
  public void close() {
    nodes.values().forEach(ScriptedServer::close);
  }
}
