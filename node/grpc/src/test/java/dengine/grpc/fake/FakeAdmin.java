package dengine.grpc.fake;

import static org.awaitility.Awaitility.await;

import dengine.api.Admin;
import dengine.api.ClusterMember;
import dengine.api.ClusterMember.Standing;
import dengine.api.ClusterMembership;
import dengine.api.NewMember;
import dengine.api.OutcomeUnknownException;
import dengine.api.Snapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// An admin without an engine: a table of members, and listeners. Changes are committed at once.
/// Tests can let it fail or wait, and read what it was asked.
public final class FakeAdmin implements Admin {

  /// The next change fails with this, once.
  public volatile RuntimeException failure;

  /// Whether the planned failure stays.
  public volatile boolean failsAlways;

  /// While set, changes wait for this latch.
  public volatile CountDownLatch gate;

  private final AtomicInteger atGate = new AtomicInteger();

  public volatile int leader = 1;
  public volatile byte[] file = new byte[0];

  /// Thrown by a save after the file was written.
  public volatile RuntimeException damage;

  /// Counted down when a save has written all or given up.
  public final CountDownLatch saveEnded = new CountDownLatch(1);

  public final Queue<String> asked = new ConcurrentLinkedQueue<>();
  public final Queue<Duration> deadlines = new ConcurrentLinkedQueue<>();
  public final Set<Consumer<ClusterMembership>> listeners = ConcurrentHashMap.newKeySet();

  private final Map<Integer, ClusterMember> members = new TreeMap<>();
  private long index;

  public FakeAdmin() {
    put(1, "127.0.0.1:781", Standing.VOTER, false, 0);
    put(2, "127.0.0.1:782", Standing.VOTER, false, 0);
    put(3, "127.0.0.1:783", Standing.LEARNER, false, 0);
  }

  /// Waits until it was asked for this many operations.
  public void awaitAsked(int count) {
    await().atMost(Duration.ofSeconds(30)).until(() -> asked.size() >= count);
  }

  /// Waits until this many changes have reached the gate.
  public void awaitAtGate(int count) {
    await().atMost(Duration.ofSeconds(30)).until(() -> atGate.get() == count);
  }

  /// Waits until the members have this many watchers.
  public void awaitListeners(int count) {
    await().atMost(Duration.ofSeconds(30)).until(() -> listeners.size() == count);
  }

  /// Puts a member into the table without a change.
  public synchronized void put(
      int id, String address, Standing standing, boolean readOnly, long incarnation) {
    members.put(
        id,
        new ClusterMember(
            id,
            address,
            standing,
            readOnly,
            incarnation,
            0,
            OptionalLong.of(10L * id),
            OptionalLong.of(id)));
  }

  private long change(String what, Runnable change) {
    asked.add(what);
    RuntimeException planned = failure;
    if (planned != null) {
      if (!failsAlways) {
        failure = null;
      }
      throw planned;
    }
    CountDownLatch closed = gate;
    if (closed != null) {
      atGate.incrementAndGet();
      try {
        closed.await();
      } catch (InterruptedException e) {
        throw new OutcomeUnknownException("interrupted", e);
      }
    }
    ClusterMembership now;
    synchronized (this) {
      change.run();
      index++;
      now = listMembers();
    }
    listeners.forEach(listener -> listener.accept(now));
    return now.index();
  }

  @Override
  public Admin withDeadline(Duration deadline) {
    deadlines.add(deadline);
    return this;
  }

  @Override
  public Duration deadline() {
    return Duration.ofSeconds(10);
  }

  @Override
  public synchronized ClusterMembership listMembers() {
    return new ClusterMembership(index, true, leader, List.copyOf(members.values()));
  }

  @Override
  public long add(NewMember member) {
    return change(
        "add " + member,
        () ->
            members.put(
                member.id(),
                new ClusterMember(
                    member.id(),
                    member.address(),
                    Standing.LEARNER,
                    member.readOnly(),
                    member.incarnation(),
                    member.replaces(),
                    OptionalLong.empty(),
                    OptionalLong.empty())));
  }

  @Override
  public long promote(List<Integer> ids) {
    return change("promote " + ids, () -> {});
  }

  @Override
  public long demote(int id) {
    return change("demote " + id, () -> {});
  }

  @Override
  public long remove(List<Integer> ids) {
    return change("remove " + ids, () -> members.keySet().removeAll(ids));
  }

  @Override
  public long readdress(int id, String address) {
    return change("readdress " + id + " " + address, () -> {});
  }

  @Override
  public void transferLeadership(int to) {
    change("transfer " + to, () -> leader = to);
  }

  @Override
  public Snapshot createSnapshot() {
    change("snapshot", () -> {});
    return new Snapshot(1, 90, 3, file.length, 1234);
  }

  @Override
  public Snapshot saveSnapshot(OutputStream out) throws IOException {
    asked.add("save");
    try {
      out.write(file);
    } finally {
      saveEnded.countDown();
    }
    RuntimeException found = damage;
    if (found != null) {
      throw found;
    }
    return new Snapshot(1, 90, 3, file.length, 1234);
  }

  @Override
  public Watching watchMembership(Consumer<ClusterMembership> listener) {
    listener.accept(listMembers());
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }
}
