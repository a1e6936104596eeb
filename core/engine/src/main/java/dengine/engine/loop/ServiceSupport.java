package dengine.engine.loop;

import dengine.engine.quota.DataQuota;
import dengine.raft.Message;
import java.util.OptionalLong;
import java.util.function.Consumer;

/// What services need from their node besides the log: messages to other members, the time of day,
/// and the free space. Thread-safe.
public final class ServiceSupport {

  /// [Message] is sealed and released, so a message travels as a proposal with this timeout. An
  /// earlier release would append it to its log.
  private static final long MARK = Long.MIN_VALUE;

  /// Receives the messages of other members, on the transport's threads. It must not block.
  @FunctionalInterface
  public interface Listener {
    /// A message has arrived.
    void received(int from, byte[] message);
  }

  private final EventLoop loop;
  private final DataQuota quota;
  private final Consumer<Throwable> stop;
  private volatile Listener listener = (from, message) -> {};

  public ServiceSupport(EventLoop loop, DataQuota quota, Consumer<Throwable> stop) {
    this.loop = loop;
    this.quota = quota;
    this.stop = stop;
  }

  /// Sets the receiver of messages. Until then, they are dropped.
  public void listen(Listener receiver) {
    listener = receiver;
  }

  /// Queues a message, which may be lost but never arrives twice. The committed cluster version
  /// must be one that no release up to 0.4.0 can run.
  public void send(int to, byte[] message) {
    long term = loop.leadership().role().term();
    loop.components().transport().send(to, new Message.Forward.Propose(term, 0, MARK, message));
  }

  /// Passes a proposal to the listener if it carries a message, and returns whether it does.
  public boolean deliver(int from, Message.Forward.Propose proposal) {
    boolean isMessage = proposal.timeoutNanos() == MARK;
    if (isMessage) {
      listener.received(from, proposal.command());
    }
    return isMessage;
  }

  /// The time that the wall clocks of a majority of the voters have reached, in milliseconds since
  /// 1970; empty while too few of them are heard.
  public OptionalLong timeOfDay() {
    return loop.replicas().clocks().millis(loop.components().membership().effective().membership());
  }

  /// The wall clock of the leader; empty unless that is another node, which this one hears.
  public OptionalLong leadersTimeOfDay() {
    return loop.replicas().clocks().ofPeer(loop.leadership().role().leader());
  }

  /// By how many bytes the state may grow until the first voter is full.
  public long freeBytes() {
    return quota.freeBytes();
  }

  /// Stops the node because of an error.
  public void stopNode(Throwable cause) {
    stop.accept(cause);
  }
}
