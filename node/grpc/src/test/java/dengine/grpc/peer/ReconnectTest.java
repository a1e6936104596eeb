package dengine.grpc.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// How often a link with the default options reconnects, measured on a stepped clock.
final class ReconnectTest {

  @Test
  void aPeerThatStaysDownIsDialledAtLeastOnceASecond() {
    EmbeddedChannel clock = new EmbeddedChannel();
    clock.freezeTime();
    RecordingReceiver sender = new RecordingReceiver();
    new PeerLink(
            2,
            () -> "down:1",
            () -> null,
            TransportOptions.of("127.0.0.1:0", 7, 1),
            clock.eventLoop(),
            (unused, ignored, owner) -> new FailingConnection(clock.eventLoop(), owner),
            sender,
            new PeerLog(new SilentLogger()))
        .start();

    for (int second = 0; second < 60; second++) {
      clock.runPendingTasks();
      clock.runPendingTasks(); // the attempt that a timer just started fails
      assertThat(sender.losses).as("second %d", second).isNotEmpty();

      sender.losses.clear();
      clock.advanceTimeBy(1, TimeUnit.SECONDS);
    }
  }

  private record FailingConnection(Executor loop, Connection.Owner owner) implements Connection {

    @Override
    public void open(int attempt) {
      loop.execute(() -> owner.lost(this, "refused"));
    }

    @Override
    public boolean canSend() {
      return false;
    }

    @Override
    public void send(Packet packet) {}

    @Override
    public void checkAlive() {}

    @Override
    public void close() {}

    @Override
    public boolean awaitClosed(long millis) {
      return true;
    }
  }
}
