package dengine.engine.loop;

import dengine.engine.application.CommittedEntries;
import dengine.engine.application.DivergenceListener;
import dengine.engine.application.QuotaReserve;
import dengine.engine.application.ServiceReadiness;
import dengine.engine.application.ServiceRelease;
import dengine.engine.application.ServiceSupport;
import dengine.engine.apply.Applier;
import dengine.engine.file.ErasedState;
import dengine.engine.log.LogReader;
import dengine.engine.log.LogWriter;
import dengine.engine.quota.DataQuota;
import dengine.engine.snapshot.NodeSnapshots;
import dengine.engine.spi.Transport;
import dengine.raft.Membership;
import dengine.raft.Message;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The [ServiceSupport] of a node.
public final class NodeServices implements ServiceSupport {

  /// A message travels as a proposal with this timeout, so that custom transports, which encode the
  /// cases of [Message] themselves, carry it too.
  private static final long MARK = Long.MIN_VALUE;

  private final EventLoop loop;
  private final Transport transport;
  private final LogWriter writer;
  private final LogReader reader;
  private final Applier applier;
  private final NodeSnapshots snapshots;
  private final MembershipView membership;
  private final DataQuota quota;
  private final ServiceReadiness readiness = new ServiceReadiness();
  private final Consumer<Throwable> stop;
  private volatile Listener listener = (from, message) -> {};

  public NodeServices(
      EventLoop loop, EventLoop.Components components, DataQuota quota, Consumer<Throwable> stop) {
    this.loop = loop;
    this.transport = components.transport();
    this.writer = components.writer();
    this.reader = components.reader();
    this.applier = components.applier();
    this.snapshots = components.snapshots();
    this.membership = components.membership();
    this.quota = quota;
    this.stop = stop;
  }

  @Override
  public String whyNoLeader() {
    return loop.whyNoLeader();
  }

  @Override
  public void listen(Listener receiver) {
    listener = receiver;
  }

  @Override
  public void send(int to, byte[] message) {
    // Below the floor, a member may be so old that it would append this to its log as a command.
    // Its own messages are rejected, but it would still accept ours.
    if (!membership.committed().membership().version().hasIdentity()) {
      return;
    }
    long term = loop.leadership().role().term();
    transport.send(to, new Message.Forward.Propose(term, 0, MARK, message));
  }

  @Override
  public boolean deliver(int from, Message.Forward.Propose proposal) {
    boolean isMessage = proposal.timeoutNanos() == MARK;
    if (isMessage) {
      loop.serviceMessageArrived();
      listener.received(from, proposal.command());
    }
    return isMessage;
  }

  @Override
  public OptionalLong timeOfDay(long recorded) {
    Membership members = membership.effective().membership();
    return loop.replicas().clocks().millis(members, recorded);
  }

  @Override
  public void onTimeOfDay(Runnable listener) {
    loop.replicas().clocks().onAnswer(listener);
  }

  @Override
  public long freeBytes() {
    return quota.freeBytes();
  }

  @Override
  public void setReserve(QuotaReserve reserve) {
    quota.setReserve(reserve);
  }

  @Override
  public void watchDivergences(DivergenceListener listener) {
    loop.run(() -> loop.replicas().watchDivergences(listener));
  }

  @Override
  public long doubtedIndex() {
    return loop.replicas().doubtedIndex();
  }

  @Override
  public void describeRelease(ServiceRelease release) {
    loop.run(() -> loop.replicas().describeRelease(release));
  }

  @Override
  public boolean mayServe(long term) {
    return loop.replicas().rollout().mayServe(term);
  }

  @Override
  public void onServing(Runnable listener) {
    loop.replicas().rollout().onServing(listener);
  }

  @Override
  public boolean mayGetNewerLeader(int peer) {
    return loop.replicas().rollout().mayGetNewerLeader(peer);
  }

  @Override
  public List<String> releaseWarnings() {
    return loop.replicas().rollout().warnings();
  }

  @Override
  public CompletableFuture<List<String>> erase(
      long index, Duration patience, Supplier<CompletableFuture<ErasedState>> eraseState) {
    return snapshots.erase(erasureHost(), index, patience, eraseState);
  }

  @Override
  public CompletableFuture<List<String>> obstaclesToErasing(long index, Duration patience) {
    return snapshots.obstaclesToErasing(erasureHost(), index, patience);
  }

  private NodeSnapshots.ErasureHost erasureHost() {
    return new NodeSnapshots.ErasureHost(
        applier,
        writer,
        () -> Optional.ofNullable(loop.replicas().outOfService()),
        loop.replicas().feed()::current,
        loop.replicas().comparesDigests);
  }

  @Override
  public CompletableFuture<CommittedEntries> committedEntries(long from, int maxBytes) {
    var result = new CompletableFuture<CommittedEntries>();
    loop.run(
        () -> reader.submit(writer.floor(), loop.committed(), from, maxBytes, result::complete));
    return result;
  }

  @Override
  public void stopNode(Throwable cause) {
    stop.accept(cause);
  }

  @Override
  public Optional<Throwable> snapshotFailure() {
    return snapshots.taker().lastFailure();
  }

  @Override
  public long appliedTime() {
    return applier.appliedTime();
  }

  @Override
  public ServiceReadiness readiness() {
    return readiness;
  }

  @Override
  public boolean anyMemberMayHave(String service, int feature) {
    return loop.replicas().rollout().anyMemberMayHave(service, feature);
  }

  @Override
  public Map<Integer, ServiceRelease> memberReleases() {
    return loop.replicas().rollout().known();
  }
}
