package dengine.bench.cluster;

import dengine.bench.baseline.Echo;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.TransportOptions;
import dengine.grpc.service.ClientServices;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Node 1 in a process of its own, which serves clients and an [Echo] over gRPC. It answers each
/// line of its input with whether it leads.
public final class ServerMain {

  private ServerMain() {}

  public static ChildProcess start(
      String addresses, Path dir, BenchCluster.Durability durability, Duration election)
      throws IOException {
    ChildProcess childProcess =
        ChildProcess.start(
            List.of("-Xmx2g"),
            ServerMain.class,
            List.of(addresses, dir.toString(), durability.name(), election.toString()));
    childProcess.line();
    return childProcess;
  }

  public static void main(String[] args) throws IOException {
    EngineConfig config =
        BenchCluster.config(
            1,
            args[0],
            Path.of(args[1]),
            BenchCluster.Durability.valueOf(args[2]),
            Duration.parse(args[3]));
    GrpcTransport transport =
        GrpcTransport.listen(TransportOptions.of(config.self().address(), 1, 1));
    config.members().stream()
        .filter(member -> member.id() != 1)
        .forEach(member -> transport.peer(member.id(), member.address()));
    transport.register(new Echo(), false);
    try (EmbeddedEngine engine = EmbeddedEngine.builder(config).transport(transport).start();
        ClientServices services =
            ClientServices.on(
                transport,
                engine.client(),
                engine.admin(),
                engine.lifecycle(),
                engine::status,
                ServiceOptions.DEFAULT);
        BufferedReader input =
            new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      System.out.println("started");
      while (input.readLine() != null) {
        System.out.println(engine.isLeader());
      }
    }
  }
}
