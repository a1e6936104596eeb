package dengine.etcd.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.LeaseRequest;
import dengine.embedded.EmbeddedEngine;
import dengine.etcd.call.EtcdContext;
import dengine.etcd.call.HistoryStart;
import dengine.grpc.call.RequestCounter;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.call.UnaryResponder;
import dengine.grpc.request.RequestPipelines;
import dengine.proto.etcd.LeaseKeepAliveRequest;
import dengine.proto.etcd.LeaseKeepAliveResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Which thread responds to a batch of keep-alives. The test runs the network's tasks itself.
@Timeout(60)
final class KeepAliveBatchTest {

  private static final int LARGE_BATCH = 257;
  private static final Duration TTL = Duration.ofHours(1);

  private final BlockingQueue<Runnable> network = new LinkedBlockingQueue<>();
  private final BlockingQueue<LeaseKeepAliveResponse> responses = new LinkedBlockingQueue<>();
  private EmbeddedEngine engine;
  private StreamObserver<LeaseKeepAliveRequest> stream;

  @BeforeEach
  void start(@TempDir Path directory) {
    engine = EmbeddedEngine.start(directory);
    var unused = engine.waitReady(Duration.ofSeconds(30));
    RequestMemory memory = new RequestMemory();
    EtcdContext context =
        new EtcdContext(
            engine.node(),
            engine.store(),
            RequestPipelines.forEtcd(
                engine.requests(), ServiceOptions.DEFAULT, new RequestCounter()),
            new UnaryResponder(network::add, memory),
            memory,
            new HistoryStart(engine.node(), engine.store().history(), engine.client().async()));
    stream = new LeaseService(context).leaseKeepAlive(new RecordingCall());
  }

  @AfterEach
  void stop() {
    engine.close();
  }

  @Test
  void aLargeBatchGetsItsResponsesWithoutTheNetworkThread() throws InterruptedException {
    LongStream.rangeClosed(1, LARGE_BATCH)
        .mapToObj(id -> engine.client().async().lease(new LeaseRequest.Grant(id, TTL)))
        .toList()
        .forEach(CompletableFuture::join);
    // A batch of one stays in flight until the network responds, so the next batch fills up.
    keepAlive(1);
    LongStream.rangeClosed(1, LARGE_BATCH).forEach(this::keepAlive);

    network.take().run();

    assertThat(responses.take().getID()).isEqualTo(1);
    for (long id = 1; id <= LARGE_BATCH; id++) {
      LeaseKeepAliveResponse response = responses.take();
      assertThat(response.getID()).isEqualTo(id);
      assertThat(response.getTTL()).isPositive();
    }
  }

  private void keepAlive(long id) {
    stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
  }

  private final class RecordingCall extends ServerCallStreamObserver<LeaseKeepAliveResponse> {
    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {
      responses.add(LeaseKeepAliveResponse.getDefaultInstance()); // fails the test at once
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public void onCompleted() {}

    @Override
    public void setOnCancelHandler(Runnable task) {}

    @Override
    public void setOnReadyHandler(Runnable task) {}

    @Override
    public void setCompression(String compression) {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public void disableAutoRequest() {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void request(int count) {}
  }
}
