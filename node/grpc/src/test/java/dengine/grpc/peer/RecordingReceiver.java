package dengine.grpc.peer;

import dengine.engine.spi.Transport;
import dengine.raft.Message;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Records messages and losses, so that tests can wait for them.
final class RecordingReceiver implements Transport.Receiver {

  record Arrival(int from, Message message) {}

  final BlockingQueue<Arrival> arrivals = new LinkedBlockingQueue<>();
  final BlockingQueue<Integer> losses = new LinkedBlockingQueue<>();

  @Override
  public void received(int from, Message message) {
    arrivals.add(new Arrival(from, message));
  }

  @Override
  public void unreachable(int peer) {
    losses.add(peer);
  }

  Arrival next() throws InterruptedException {
    Arrival arrival = arrivals.poll(30, TimeUnit.SECONDS);
    if (arrival == null) {
      throw new AssertionError("nothing arrived within 30 s");
    }
    return arrival;
  }

  int nextLoss() throws InterruptedException {
    Integer peer = losses.poll(30, TimeUnit.SECONDS);
    if (peer == null) {
      throw new AssertionError("no peer became unreachable within 30 s");
    }
    return peer;
  }
}
