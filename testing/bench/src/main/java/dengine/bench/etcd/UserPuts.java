package dengine.bench.etcd;

import com.google.protobuf.ByteString;
import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Comparison;
import dengine.bench.measure.Sample;
import dengine.fixtures.load.ClosedLoop;
import dengine.proto.etcd.AuthEnableRequest;
import dengine.proto.etcd.AuthGrpc;
import dengine.proto.etcd.AuthRoleAddRequest;
import dengine.proto.etcd.AuthRoleGrantPermissionRequest;
import dengine.proto.etcd.AuthUserAddRequest;
import dengine.proto.etcd.AuthUserGrantRoleRequest;
import dengine.proto.etcd.AuthenticateRequest;
import dengine.proto.etcd.Permission;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.Locale;

/// Compares the puts of an ordinary user with those of an administrator, on one cluster. It leaves
/// authentication enabled, so the cluster serves no other measurement afterwards.
final class UserPuts {

  private static final String ADMINISTRATOR = "root";
  private static final String USER = "user";
  private static final String PASSWORD = "benchmark";
  private static final int IN_FLIGHT = 100;

  private UserPuts() {}

  static void compare(ServerCluster cluster, BenchOptions options) throws Exception {
    Channel leader = cluster.channel(cluster.leader());
    enableAuthentication(AuthGrpc.newBlockingStub(leader));
    Comparison puts = new Comparison();
    for (String name : List.of(ADMINISTRATOR, USER)) {
      EtcdCalls calls = new EtcdCalls(as(name, leader));
      ClosedLoop loop =
          ClosedLoop.futures(IN_FLIGHT, caller -> calls.put(caller.random(EtcdCalls.KEYS)));
      puts.add(name, time -> Sample.of(loop, time, cluster::cpuTime));
    }
    puts.run(options);
    System.out.printf(
        Locale.ROOT,
        "    %s: a user's puts relative to an administrator's: %.2f (CPU time %.0f / %.0f us)%n",
        cluster.name(),
        puts.ratio(USER, ADMINISTRATOR),
        puts.median(USER, Sample::cpuMicros),
        puts.median(ADMINISTRATOR, Sample::cpuMicros));
  }

  private static void enableAuthentication(AuthGrpc.AuthBlockingStub auth) {
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(USER).build());
    var smallKeys =
        Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"));
    var _ =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder().setName(USER).setPerm(smallKeys).build());
    for (String name : List.of(ADMINISTRATOR, USER)) {
      var _ =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static Channel as(String name, Channel channel) {
    var credentials = AuthenticateRequest.newBuilder().setName(name).setPassword(PASSWORD).build();
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        AuthGrpc.newBlockingStub(channel).authenticate(credentials).getToken());
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }
}
