package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dengine.api.Auth;
import dengine.api.Role;
import dengine.proto.etcd.AuthGrpc;
import dengine.proto.etcd.AuthenticateRequest;
import dengine.proto.v1.SignInRequest;
import dengine.server.config.ServerConfig;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A port counts wrong passwords once, whichever protocol they arrive by.
@Timeout(120)
final class WrongPasswordsTest {

  /// Wrong passwords after which a name is paused.
  private static final int FREE = 3;

  @Test
  void switchingProtocolsGivesNoMoreGuesses(@TempDir Path directory) {
    ServerConfig config =
        ServerConfig.builder()
            .set("cluster.db_root_dir", directory.toString())
            .set("cluster.listen_address", "127.0.0.1:0")
            .build();
    try (StandaloneEngine server = StandaloneEngine.start(config)) {
      server.engine().waitReady(Duration.ofSeconds(30));
      Auth auth = server.engine().admin().auth();
      auth.addUser("root", "the right one".toCharArray());
      auth.grant("root", Role.ADMIN);
      auth.enable();
      ManagedChannel channel =
          NettyChannelBuilder.forTarget(server.address()).usePlaintext().build();
      var login = SignInRequest.newBuilder().setUser("root").setPassword("a guess").build();
      var authenticate =
          AuthenticateRequest.newBuilder().setName("root").setPassword("a guess").build();

      List<Status.Code> first =
          guess(() -> dengine.proto.v1.AuthGrpc.newBlockingStub(channel).signIn(login));
      List<Status.Code> then =
          guess(() -> AuthGrpc.newBlockingStub(channel).authenticate(authenticate));
      channel.shutdownNow();

      assertThat(first).doesNotContain(Status.Code.RESOURCE_EXHAUSTED);
      assertThat(then).contains(Status.Code.UNAVAILABLE);
    }
  }

  private static List<Status.Code> guess(ThrowingCallable attempt) {
    return Stream.generate(() -> Status.fromThrowable(catchThrowable(attempt)).getCode())
        .limit(FREE)
        .toList();
  }
}
