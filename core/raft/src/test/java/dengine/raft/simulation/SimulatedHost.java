package dengine.raft.simulation;

import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.Event;
import dengine.raft.Membership;
import dengine.raft.Message;
import dengine.raft.Position;
import dengine.raft.RoleChange;
import dengine.raft.SnapshotPoint;
import dengine.raft.Ticket;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/// The host of one node in the [Simulation]: its process, clock, disk and state machine, all of
/// them slow and unreliable. It carries out the effects of the core, each after a random delay.
final class SimulatedHost {

  /// Prints all events and effects.
  private static final boolean TRACE = Boolean.getBoolean("trace");

  private record Waiting(Ticket ticket, long index) {}

  private final EventSchedule schedule;
  private final RandomGenerator random;
  private final SimulatedNode node;
  private final SimulatedNetwork network;
  private final SimulatedClients clients;
  private final InjectedBug bug;
  private final Coverage coverage;
  private final SnapshotTraffic snapshots;
  private final Map<Long, Position> accepted = new TreeMap<>();

  /// Events that arrived during a pause, or after it before the process has caught up.
  final ArrayDeque<Event> inbox = new ArrayDeque<>();

  /// Whether the state machine reports a deadline after each batch.
  boolean tellsWhatIsDue;

  /// The ReadIndex round of the last heartbeat, for an [InjectedBug].
  long newestRound;

  /// Takes effect at the next start.
  FollowerReadBug followerReadBug = FollowerReadBug.NONE;

  private RoundChecker rounds;
  private FollowerReads followerReads;
  private Runnable whenCandidate = () -> {};
  private Knobs knobs;
  private double rate;
  private long clockBase;
  private long startedAt;
  private int life;
  private long pausedUntil;
  private long diskFreeAt;
  private long applyFreeAt;
  private long tickPlannedFor;
  private long publishedLease = Long.MIN_VALUE;

  SimulatedHost(
      EventSchedule schedule,
      RandomGenerator random,
      SimulatedNode node,
      SimulatedNetwork network,
      SimulatedClients clients,
      InjectedBug bug,
      Coverage coverage,
      Knobs knobs) {
    this.schedule = schedule;
    this.random = random;
    this.node = node;
    this.network = network;
    this.clients = clients;
    this.bug = bug;
    this.coverage = coverage;
    this.knobs = knobs;
    this.snapshots = new SnapshotTraffic(this, random, network, bug);
  }

  SimulatedNode node() {
    return node;
  }

  void whenCandidate(Runnable action) {
    whenCandidate = action;
  }

  boolean isUp() {
    return node.isUp();
  }

  void use(Knobs next) {
    knobs = next;
    diskFreeAt = 0;
    if (isUp() && !node.disk().unsynced().isEmpty()) {
      syncLater(life, node.disk().unsynced().getLast());
    }
  }

  /// The node's monotonic clock. It starts at a random value and has its own speed.
  long clock() {
    return clockBase + (long) ((schedule.now() - startedAt) * rate);
  }

  void start() {
    if (isUp()) {
      return;
    }
    life++;
    rate = bug.clockRate(node.id(), 1 + random.nextDouble(knobs.drift() + 1e-9));
    clockBase = random.nextLong(1L << 40);
    startedAt = schedule.now();
    tickPlannedFor = 0;
    node.start(random, clock());
    rounds = new RoundChecker(); // times of an earlier process are from another clock
    followerReads = new FollowerReads(this, network, followerReadBug);
    scheduleTick();
  }

  void crash() {
    if (!isUp()) {
      return;
    }
    coverage.count("crash");
    if (!node.disk().unsynced().isEmpty()) {
      coverage.count("crash with unsynced writes");
    }
    node.crash();
    bug.crashed(node);
    accepted.clear();
    inbox.clear();
    pausedUntil = 0;
    publishedLease = Long.MIN_VALUE;
    life++;
  }

  /// Pauses the process; events wait in the inbox.
  void pause(long duration) {
    if (isUp() && !isPaused()) {
      pausedUntil = schedule.now() + duration;
      coverage.count("pause");
      int then = life;
      schedule.at(pausedUntil, () -> catchUp(then));
    }
  }

  /// Processes the waiting events one by one, while new requests still arrive.
  private void catchUp(int then) {
    if (life == then) {
      pausedUntil = 0;
      Event next = inbox.poll();
      if (next != null) {
        take(next);
        schedule.in(1 + random.nextLong(Knobs.MILLI), () -> catchUp(then));
      }
    }
  }

  private boolean isPaused() {
    return schedule.now() < pausedUntil;
  }

  void stallDisk(long duration) {
    diskFreeAt = Math.max(diskFreeAt, schedule.now() + duration);
  }

  void failDisk() {
    if (isUp()) {
      node.expectToFail();
      on(new Event.StorageFailed(new IllegalStateException("simulated")));
      crash();
    }
  }

  void receive(int from, Message message) {
    if (isUp()) {
      on(new Event.Received(from, message));
    }
  }

  void on(Event event) {
    if (!isUp()) {
      return;
    }
    boolean fromNetwork = event instanceof Event.Received;
    // The reports of the state machine keep their order; other events may overtake them.
    boolean overtakes = isOfStateMachine(event) && inbox.stream().anyMatch(this::isOfStateMachine);
    if (isPaused() || (fromNetwork && !inbox.isEmpty()) || overtakes) {
      inbox.add(event);
    } else {
      take(event);
    }
  }

  private boolean isOfStateMachine(Event event) {
    return event instanceof Event.Applied || event instanceof Event.Installed;
  }

  private void take(Event event) {
    if (event instanceof Event.Received(int from, Message message)) {
      followerReads.receive(from, message);
      if (message instanceof Message.Forward) {
        return;
      }
      for (Message heard : bug.received(this, from, message)) {
        if (isUp()) {
          tell(new Event.Received(from, heard));
        }
      }
      for (int other : bug.saidByOthers(this, from, message)) {
        tell(new Event.Received(other, message));
      }
    } else {
      tell(event);
    }
  }

  private void tell(Event event) {
    coverage.before(node.raft());
    long confirmed = node.raft().confirmingRequests();
    List<Effect> effects = node.on(clock(), event);
    if (node.raft().confirmingRequests() > confirmed) {
      coverage.count("read index without a round");
    }
    if (bug == InjectedBug.NONE || bug.isFoundByPromises()) {
      rounds.see(node, clock(), event, effects);
    }
    coverage.after(node.raft(), event, clock());
    if (TRACE) {
      System.out.println(Transcript.line(schedule.now(), node.id(), event));
    }
    for (Effect effect : effects) {
      if (TRACE) {
        System.out.println("    " + Transcript.line(node.id(), effect));
      }
      coverage.see(effect);
      carryOut(effect);
    }
    if (isUp()) {
      if (!bug.keepsLeaseInHandover() || !isLeader()) {
        publishedLease = node.raft().leaseUntil();
      } else {
        publishedLease = Math.max(publishedLease, node.raft().leaseUntil());
      }
      scheduleTick();
      readByLease();
    }
  }

  boolean isLeader() {
    return isUp() && node.raft().roleChange().role() == RoleChange.Kind.LEADER;
  }

  /// Reads from this node alone if it has a lease.
  void readByLease() {
    if (isUp() && !isPaused() && clock() < publishedLease) {
      clients.leaseRead(node);
    }
  }

  private void carryOut(Effect effect) {
    switch (effect) {
      case Effect.Persist write -> persist(write);
      case Effect.Send(int to, Message message) -> {
        network.send(node.id(), to, bug.sent(this, to, message));
        bug.immediateResponse(message)
            .ifPresent(m -> later(0, () -> on(new Event.Received(to, m))));
      }
      case Effect.Apply(List<Entry> entries) -> apply(entries);
      case Effect.ReadEntries read ->
          later(
              1 + random.nextLong(knobs.diskDelay()),
              () ->
                  on(
                      new Event.EntriesRead(
                          read.reader(),
                          read.from(),
                          node.disk().read(read.from(), read.upTo(), read.maxBytes()))));
      case Effect.ServeReads(List<Ticket> tickets, long index) -> serve(tickets, index);
      case Effect.Accept(Ticket ticket, Position position) -> {
        if (ticket instanceof SimulatedClients.Write) {
          accepted.put(position.index(), position);
        }
      }
      case Effect.Announce(RoleChange change) -> {
        if (change.role() == RoleChange.Kind.CANDIDATE) {
          whenCandidate.run();
        }
      }
      case Effect.Compact(Position upTo) -> node.disk().compact(upTo);
      case Effect.SendSnapshot send -> snapshots.offer(send);
      case Effect.FetchSnapshot(int unusedFrom, Message.OfferSnapshot offer) ->
          snapshots.fetch(offer);
      case Effect.Install(SnapshotPoint point) -> install(point);
      case Effect.Found(Membership initialMembers) ->
          later(
              1 + random.nextLong(knobs.diskDelay()),
              () -> {
                node.disk().bootstrap(initialMembers);
                later(random.nextLong(knobs.diskDelay()), () -> on(new Event.Founded()));
              });
      case Effect.Configured unused -> {}
      case Effect.Refuse unused -> {}
      case Effect.Fatal unused -> {}
    }
  }

  private void persist(Effect.Persist write) {
    if (bug.confirmsAtOnce(this)) {
      later(0, () -> on(new Event.Persisted(write.sequence())));
    }
    syncLater(life, write.sequence());
  }

  private void syncLater(int then, long sequence) {
    diskFreeAt = Math.max(diskFreeAt, schedule.now()) + 1 + random.nextLong(knobs.diskDelay());
    schedule.at(
        diskFreeAt,
        () -> {
          if (life == then) {
            node.disk().sync(sequence);
            // The write is durable, but the node does not know yet and may crash first.
            later(random.nextLong(knobs.diskDelay()), () -> on(confirmed(sequence)));
          }
        });
  }

  /// Confirmations arrive in ascending order, as from a thread that writes in order.
  private Event confirmed(long sequence) {
    List<Long> open = node.disk().unsynced();
    return new Event.Persisted(open.isEmpty() ? sequence : open.getFirst() - 1);
  }

  private void apply(List<Entry> entries) {
    int then = life;
    applyFreeAt = Math.max(applyFreeAt, schedule.now()) + 1 + random.nextLong(knobs.applyDelay());
    schedule.at(
        applyFreeAt,
        () -> {
          if (life == then) {
            node.apply(entries);
            for (Entry entry : entries) {
              Position mine = accepted.remove(entry.index());
              if (entry.position().equals(mine)) {
                clients.acknowledged(node.id(), mine);
              }
            }
            long last = entries.getLast().index();
            if (tellsWhatIsDue) {
              on(new Event.Due(entries.getLast().time() + 1 + last % 150, last % 16 == 0));
            }
            on(new Event.Applied(last));
          }
        });
  }

  /// Starts a snapshot of the applied state.
  void takeSnapshot() {
    snapshots.take();
  }

  private void install(SnapshotPoint point) {
    int then = life;
    applyFreeAt =
        Math.max(applyFreeAt, schedule.now()) + 1 + random.nextLong(3 * knobs.applyDelay());
    schedule.at(
        applyFreeAt,
        () -> {
          if (life == then) {
            node.install(bug.installed(point));
            on(new Event.Installed(point.position().index()));
          }
        });
  }

  private void serve(List<Ticket> tickets, long index) {
    if (node.raft().overlapsReads() && node.raft().load().pendingReads() > 0) {
      coverage.count("overlapping read round");
    }
    for (Ticket ticket : tickets) {
      if (ticket instanceof FollowerReads.Request request) {
        followerReads.respond(request, index);
      } else {
        serve(new Waiting(ticket, index));
      }
    }
  }

  /// Begins a read here, with the read index of another node.
  void readVia(SimulatedHost leader) {
    if (leader != this && isUp() && !isPaused() && node.raft().isRecognised()) {
      followerReads.ask(leader.node.id(), clients.read());
    }
  }

  void serveOnFollower(List<Ticket> reads, long index) {
    reads.forEach(read -> clients.readIndexArrived(node, read, index));
  }

  private void serve(Waiting read) {
    if (node.applied().size() >= read.index || bug.readsBeforeApplying()) {
      clients.readServed(node, read.ticket);
    } else {
      later(Knobs.MILLI, () -> serve(read));
    }
  }

  Knobs knobs() {
    return knobs;
  }

  void later(long delay, Runnable action) {
    int then = life;
    schedule.in(
        delay,
        () -> {
          if (life == then && isUp()) {
            action.run();
          }
        });
  }

  private void scheduleTick() {
    long deadline = node.raft().nextDeadline();
    if (deadline == Long.MAX_VALUE) {
      return;
    }
    long wait = (long) Math.ceil((deadline - clock()) / rate);
    long time = schedule.now() + Math.max(wait, Knobs.MILLI / 100);
    if (tickPlannedFor > schedule.now() && tickPlannedFor <= time) {
      return;
    }
    tickPlannedFor = time;
    tickAt(time, life);
  }

  private void tickAt(long time, int then) {
    schedule.at(
        time,
        () -> {
          if (life != then || tickPlannedFor != time) {
            return;
          }
          if (isPaused()) {
            // After the pause the timer fires late, among the waiting messages.
            tickPlannedFor = pausedUntil + random.nextLong(3 * Knobs.MILLI);
            tickAt(tickPlannedFor, then);
          } else {
            tickPlannedFor = 0;
            on(new Event.Tick());
          }
        });
  }

  /// Takes, offers and fetches snapshots, each after a random delay.
  private static final class SnapshotTraffic {

    private final SimulatedHost host;
    private final RandomGenerator random;
    private final SimulatedNetwork network;
    private final InjectedBug bug;
    private int fetches;

    SnapshotTraffic(
        SimulatedHost host, RandomGenerator random, SimulatedNetwork network, InjectedBug bug) {
      this.host = host;
      this.random = random;
      this.network = network;
      this.bug = bug;
    }

    private SimulatedNode node() {
      return host.node();
    }

    private long diskDelay() {
      return random.nextLong(host.knobs().diskDelay());
    }

    /// Takes a snapshot of what is applied.
    void take() {
      node()
          .point()
          .ifPresent(
              point -> {
                long keepFrom = point.position().index() + 1 - random.nextLong(8);
                host.later(
                    1 + random.nextLong(10 * host.knobs().diskDelay()),
                    () -> saved(point, new Event.SnapshotTaken(point, keepFrom)));
              });
    }

    /// Offers the newest snapshot once or twice, and reports the end of the transfer after a while,
    /// whether it arrived or not.
    void offer(Effect.SendSnapshot send) {
      Optional<SnapshotPoint> newest = node().disk().snapshot();
      if (newest.isEmpty()) {
        throw new SafetyChecker.Violation("node " + node().id() + " has no snapshot for " + send);
      }
      Message offer = new Message.OfferSnapshot(send.term(), send.session(), newest.get(), 1, 1);
      for (int i = random.nextInt(2); i >= 0; i--) {
        host.later(diskDelay(), () -> network.send(node().id(), send.to(), offer));
      }
      host.later(
          Knobs.ELECTION_TIMEOUT.toNanos() + random.nextLong(20 * host.knobs().diskDelay()),
          () -> host.on(new Event.SnapshotSent(send.to(), send.session())));
    }

    /// Fetches the offered snapshot; a later offer replaces an earlier one.
    void fetch(Message.OfferSnapshot offer) {
      int number = ++fetches;
      SnapshotPoint point = bug.fetched(node(), offer.point());
      host.later(
          1 + random.nextLong(20 * host.knobs().diskDelay()),
          () -> {
            if (number != fetches || random.nextInt(5) == 0) {
              host.on(new Event.FetchFailed(point.position()));
            } else {
              saved(point, new Event.SnapshotFetched(point));
            }
          });
    }

    /// Reports the snapshot to the core when the file is durable.
    private void saved(SnapshotPoint point, Event event) {
      if (bug.tellsOfSnapshotsBeforeTheyAreDurable()) {
        host.on(event);
        host.later(diskDelay(), () -> node().disk().save(point));
      } else {
        node().disk().save(point);
        host.later(diskDelay(), () -> host.on(event));
      }
    }
  }
}
