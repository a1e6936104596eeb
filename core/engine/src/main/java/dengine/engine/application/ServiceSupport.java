package dengine.engine.application;

import dengine.engine.file.ErasedState;
import dengine.raft.Message;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// What services need from their node besides the log: messages to other members, the time of day,
/// and the free space. Thread-safe.
public interface ServiceSupport {

  /// Receives the messages of other members, on the transport's threads. It must not block.
  @FunctionalInterface
  interface Listener {
    /// A message has arrived.
    void received(int from, byte[] message);
  }

  /// Says that this node has no leader, and what the cluster is waiting for.
  String whyNoLeader();

  /// Sets the receiver of messages. Until then, they are dropped.
  void listen(Listener receiver);

  /// Queues a message, which may be lost but never arrives twice.
  void send(int to, byte[] message);

  /// Passes a proposal to the listener if it carries a message, and returns whether it does.
  boolean deliver(int from, Message.Forward.Propose proposal);

  /// The time that the wall clocks of a majority of the voters have reached, in milliseconds since
  /// 1970; empty while too few of them are heard, and for a round trip after this node's clock has
  /// made a step.
  default OptionalLong timeOfDay() {
    return timeOfDay(0);
  }

  /// Like [#timeOfDay()], but never before a time that was recorded earlier, unless a majority of
  /// all voters says so.
  OptionalLong timeOfDay(long recorded);

  /// Adds a listener that runs when the [#timeOfDay()] may be known again. Polling is
  /// not enough, because the monotonic clock of a test may stand still. It must not block.
  void onTimeOfDay(Runnable listener);

  /// What the services add to the node's readiness.
  ServiceReadiness readiness();

  /// The cluster time of the last applied entry, in milliseconds.
  long appliedTime();

  /// By how many bytes the state may grow until the first voter is full.
  long freeBytes();

  /// Sets what may admit the commands that exceed the quota.
  void setReserve(QuotaReserve reserve);

  /// Why the last attempt to take a snapshot has failed; empty if it has not.
  Optional<Throwable> snapshotFailure();

  /// Adds a listener, and tells it about the members that are already known to be wrong.
  void watchDivergences(DivergenceListener listener);

  /// An index up to which a member may have served wrong data; 0 if this process knows of none. It
  /// rises when a diverged or disputed member leaves service, falls silent or is right again.
  long doubtedIndex();

  /// Tells the members what this node's services can do, so that the right release leads.
  void describeRelease(ServiceRelease release);

  /// Whether this node may run handlers as the leader of a term. It may not while its release is
  /// not described, or while it hands the leadership to a more suitable one right after an
  /// election.
  boolean mayServe(long term);

  /// Sets the listener that runs when [#mayServe] has become true. It must not block.
  void onServing(Runnable listener);

  /// Whether a peer should retry a command that this node does not understand: another release is
  /// about to take over, or the peer has only just started and its release is not known yet.
  boolean mayGetNewerLeader(int peer);

  /// Whether the release of a running member has a feature, or is not known yet.
  boolean anyMemberMayHave(String service, int feature);

  /// The known releases of the members, by their ids. For a member that is down, it is the last one
  /// that this node has heard of.
  Map<Integer, ServiceRelease> memberReleases();

  /// What operators should know about the members' releases; empty unless this node leads.
  List<String> releaseWarnings();

  /// Rids this node's files of the data that was deleted or overwritten up to an index.
  ///
  /// @param patience how long to wait for each obstacle, such as an open snapshot
  /// @param eraseState does the same for the state machine's own files, once the index is applied
  /// @return one sentence for each place that may still hold such data
  CompletableFuture<List<String>> erase(
      long index, Duration patience, Supplier<CompletableFuture<ErasedState>> eraseState);

  /// Waits until a majority has confirmed this node's state at an index or later. Completes with
  /// the reason if that does not happen in time, or if the state of any member is in doubt.
  CompletableFuture<List<String>> obstaclesToErasing(long index, Duration patience);

  /// Reads committed entries, without holding back the log's compaction. The future never completes
  /// if the node stops first, and otherwise on a thread that must not be blocked.
  ///
  /// @param maxBytes the first entry may exceed this
  CompletableFuture<CommittedEntries> committedEntries(long from, int maxBytes);

  /// Stops the node because of an error.
  void stopNode(Throwable cause);
}
