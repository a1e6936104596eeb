package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dengine.api.Auth;
import dengine.api.Role;
import dengine.proto.etcd.AuthGrpc;
import dengine.proto.etcd.AuthRoleAddRequest;
import dengine.proto.etcd.AuthRoleDeleteRequest;
import dengine.proto.etcd.AuthRoleGrantPermissionRequest;
import dengine.proto.etcd.AuthRoleRevokePermissionRequest;
import dengine.proto.etcd.Permission;
import dengine.server.config.ServerConfig;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Each call of etcd's auth service is atomic, although most of them read before they write.
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ConcurrentRoleChangesTest {

  private static final int CALLERS = 24;

  private StandaloneEngine server;
  private ManagedChannel channel;
  private AuthGrpc.AuthFutureStub etcd;
  private Auth auth;

  @BeforeAll
  void start(@TempDir Path directory) {
    server =
        StandaloneEngine.start(
            ServerConfig.builder()
                .set("cluster.db_root_dir", directory.toString())
                .set("cluster.listen_address", "127.0.0.1:0")
                .build());
    server.engine().waitReady(Duration.ofSeconds(30));
    channel = NettyChannelBuilder.forTarget(server.address()).usePlaintext().build();
    etcd = AuthGrpc.newFutureStub(channel);
    auth = server.engine().admin().auth();
  }

  @AfterAll
  void stop() {
    channel.shutdownNow();
    server.close();
  }

  @Test
  void everyAcknowledgedGrantAndRevocationTakesEffect() throws Exception {
    auth.putRole(new Role("team", List.of()));

    List<Integer> granted = acknowledged(i -> etcd.roleGrantPermission(grant("team", i)));
    assertThat(permitted("team")).containsExactlyInAnyOrderElementsOf(granted).isNotEmpty();

    List<Integer> revoked =
        acknowledged(
            i ->
                etcd.roleRevokePermission(
                    AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole("team")
                        .setKey(key(i))
                        .build()));
    assertThat(revoked).isNotEmpty().noneMatch(permitted("team")::contains);
  }

  @Test
  void onlyOneOfManyCallsAddsARole() throws Exception {
    var add = AuthRoleAddRequest.newBuilder().setName("once").build();

    assertThat(acknowledged(_ -> etcd.roleAdd(add))).hasSize(1);
  }

  @Test
  void aGrantDoesNotBringBackADeletedRole() throws Exception {
    auth.putRole(new Role("gone", List.of()));
    var delete = AuthRoleDeleteRequest.newBuilder().setRole("gone").build();

    List<Integer> done =
        acknowledged(
            i -> i == 0 ? etcd.roleDelete(delete) : etcd.roleGrantPermission(grant("gone", i)));

    assertThat(auth.roles().stream().noneMatch(role -> role.name().equals("gone")))
        .isEqualTo(done.contains(0));
  }

  /// Makes the calls at the same time, and returns the numbers of those that succeeded.
  private static List<Integer> acknowledged(IntFunction<Future<?>> call) throws Exception {
    List<? extends Future<?>> calls = IntStream.range(0, CALLERS).mapToObj(call).toList();
    List<Integer> succeeded = new ArrayList<>();
    for (int i = 0; i < CALLERS; i++) {
      try {
        calls.get(i).get();
        succeeded.add(i);
      } catch (ExecutionException rejected) {
        assertThat(Status.fromThrowable(rejected).getCode())
            .isIn(Status.Code.FAILED_PRECONDITION, Status.Code.UNAVAILABLE);
      }
    }
    return succeeded;
  }

  private static AuthRoleGrantPermissionRequest grant(String role, int number) {
    return AuthRoleGrantPermissionRequest.newBuilder()
        .setName(role)
        .setPerm(Permission.newBuilder().setKey(key(number)))
        .build();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8(Integer.toString(number));
  }

  private List<Integer> permitted(String name) {
    return auth.roles().stream()
        .filter(role -> role.name().equals(name))
        .flatMap(role -> role.permissions().stream())
        .map(permission -> Integer.valueOf(permission.keys().text()))
        .toList();
  }
}
