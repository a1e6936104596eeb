package dengine.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.engine.spi.Execution;
import dengine.proto.etcd.LeaseGrpc;
import dengine.proto.etcd.LeaseKeepAliveRequest;
import dengine.proto.etcd.LockGrpc;
import dengine.proto.etcd.LockRequest;
import dengine.proto.etcd.UnlockRequest;
import dengine.proto.etcd.WatchCreateRequest;
import dengine.proto.etcd.WatchGrpc;
import dengine.proto.etcd.WatchRequest;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// etcd's clients are served while the application blocks all callback threads.
@Timeout(120)
final class BlockedCallbacksTest {

  private static final Duration HANG = Duration.ofSeconds(40);

  private volatile boolean blocked;
  private EmbeddedEngine engine;
  private EtcdServer server;
  private ManagedChannel channel;

  @BeforeEach
  void start(@TempDir Path directory) {
    Object execution =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Execution.class},
            (proxy, method, arguments) ->
                blocked && method.getName().equals("executeCallback")
                    ? null
                    : method.invoke(Execution.THREADS, arguments));
    engine =
        EmbeddedEngine.builder(EngineConfig.of(directory).withDeadline(HANG))
            .execution((Execution) execution)
            .start();
    server = EtcdServer.start(engine, "127.0.0.1:0");
    channel = NettyChannelBuilder.forTarget(server.address()).usePlaintext().build();
    var unused = engine.waitReady(HANG);
  }

  @AfterEach
  void stop() {
    blocked = false;
    channel.shutdownNow();
    server.close();
    engine.close();
  }

  @Test
  void aKeepAliveRenewsItsLease() throws Exception {
    long lease = engine.client().leases().grant(Duration.ofHours(1)).id();
    var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();

    blocked = true;

    assertThat(firstResponse(LeaseGrpc.getLeaseKeepAliveMethod(), request).getTTL()).isPositive();
  }

  @Test
  void aLockPassesToItsWaiter() throws Exception {
    var locks = LockGrpc.newFutureStub(channel);
    var request = LockRequest.newBuilder().setName(ByteString.copyFromUtf8("job")).build();
    blocked = true;
    ByteString key = locks.lock(request).get().getKey();
    var waiter = locks.lock(request);
    await().atMost(HANG).until(() -> engine.watchActivity().watchers() == 2);

    locks.unlock(UnlockRequest.newBuilder().setKey(key).build()).get();

    assertThat(waiter.get().getKey()).isNotEqualTo(key);
  }

  @Test
  void theFirstWatchStartsTheHistory() throws Exception {
    var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("key"));
    var request = WatchRequest.newBuilder().setCreateRequest(create).build();

    blocked = true;

    assertThat(firstResponse(WatchGrpc.getWatchMethod(), request).getCreated()).isTrue();
  }

  private <Q, R> R firstResponse(MethodDescriptor<Q, R> method, Q request) throws Exception {
    var call = ClientCalls.blockingBidiStreamingCall(channel, method, CallOptions.DEFAULT);
    assertThat(call.write(request)).isTrue();
    return call.read(HANG.toSeconds(), TimeUnit.SECONDS);
  }
}
