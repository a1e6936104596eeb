package dengine.grpc.service;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.InvalidRequestException;
import dengine.proto.v1.ExportedRows;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class ExportStreamsTest {
  private static final Duration LONG = Duration.ofHours(1);

  /// An endless export, and a caller that reads two pages of it.
  private static final class Stalling extends ServerCallStreamObserver<ExportedRows>
      implements ServiceInspector.Export {
    final CompletableFuture<String> error = new CompletableFuture<>();
    volatile boolean cancelled;
    boolean released;
    int produced;
    int received;

    Stalling start(ExportStreams streams, Consumer<String> require) {
      streams.start(this, () -> this, require, Thread::startVirtualThread);
      return this;
    }

    @Override
    public Optional<ExportedRows> next() {
      produced++;
      return Optional.of(ExportedRows.newBuilder().setTable("orders").build());
    }

    @Override
    public void requireSpace() {}

    @Override
    public void close() {
      released = true;
    }

    @Override
    public boolean isReady() {
      return received < 2;
    }

    @Override
    public boolean isCancelled() {
      return cancelled;
    }

    @Override
    public void onNext(ExportedRows page) {
      received++;
    }

    @Override
    public void onError(Throwable failure) {
      error.complete(failure.getMessage());
    }

    @Override
    public void onCompleted() {
      error.complete("none");
    }

    @Override
    public void setOnCancelHandler(Runnable task) {}

    @Override
    public void setOnReadyHandler(Runnable task) {}

    @Override
    public void setCompression(String name) {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void request(int count) {}
  }

  @Test
  void aSlowCallerHoldsOnePageAndThenLosesItsRevision() {
    for (var patience :
        List.of(
            new ExportStreams.Patience(Duration.ZERO, LONG),
            new ExportStreams.Patience(LONG, Duration.ZERO))) {
      Stalling call = new Stalling().start(new ExportStreams(patience), table -> {});

      assertThat(call.error.join()).contains("too slowly");
      assertThat(call.produced).isEqualTo(3);
      assertThat(call.released).isTrue();
    }
  }

  @Test
  void exportsAreLimitedAndEndWithTheirCallerOrTheNode() {
    var streams = new ExportStreams(new ExportStreams.Patience(LONG, LONG));
    List<Stalling> calls =
        Stream.generate(() -> new Stalling().start(streams, table -> {}))
            .limit(ExportStreams.MAX_EXPORTS + 1)
            .toList();
    assertThat(calls.getLast().error.join()).contains("limit of 8");

    calls.getFirst().cancelled = true;
    assertThat(calls.getFirst().error.join()).contains("disconnected");
    streams.close();

    assertThat(calls.get(1).error.join()).contains("stopping");
    assertThat(calls.subList(0, 2)).allMatch(call -> call.released);
  }

  @Test
  void aCallerThatLosesItsPermissionGetsNoMoreRows() {
    Stalling call = new Stalling();
    call.start(
        new ExportStreams(ExportStreams.Patience.STANDARD),
        table -> {
          if (call.received > 0) {
            throw new InvalidRequestException("no longer " + table);
          }
        });

    assertThat(call.error.join()).contains("no longer orders");
    assertThat(call.received).isOne();
  }
}
