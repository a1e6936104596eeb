package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Role;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.TransportOptions;
import dengine.grpc.service.ClientServices;
import dengine.grpc.service.MemberServices;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// An engine outlives the port at which it served clients.
@Timeout(120)
final class ClosedPortTest {

  @Test
  void aChangeOfTheRulesDoesNotStopTheEngine(@TempDir Path directory) throws Exception {
    try (EmbeddedEngine engine = EmbeddedEngine.start(directory)) {
      engine.waitReady(Duration.ofSeconds(60));
      try (GrpcTransport port = GrpcTransport.listen(TransportOptions.of("127.0.0.1:0", 7, 1))) {
        ClientServices.on(
                port,
                engine.requests(),
                List.of(),
                new MemberServices.Member(
                    engine.admin(),
                    engine.lifecycle(),
                    engine::status,
                    engine.node()::replicas,
                    engine.client(),
                    () -> 0),
                ServiceOptions.DEFAULT)
            .close();
      }

      engine.admin().auth().putRole(new Role("reader", List.of()));

      assertThat(engine.client().put("still", "serving")).isPositive();
    }
  }
}
