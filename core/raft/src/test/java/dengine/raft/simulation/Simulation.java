package dengine.raft.simulation;

import dengine.raft.Event;
import dengine.raft.Membership;
import dengine.raft.MembershipChange;
import dengine.raft.Message;
import dengine.raft.Position;
import dengine.raft.Ticket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// Runs a cluster of cores under random faults of networks, disks, clocks and processes, all
/// decided by one seed. After a time of trouble a majority is healed and must make progress; then
/// all nodes are healed and must agree. The [SafetyChecker] and the [SimulatedClients] detect
/// violations.
final class Simulation {

  private static final long TIMEOUT = Knobs.ELECTION_TIMEOUT.toNanos();
  private static final long TROUBLE = 25 * TIMEOUT;
  private static final long PATIENCE = 60 * TIMEOUT;

  /// In one of so many seeds the state machines have deadlines.
  private static final int WITH_DEADLINES = 4;

  private final EventSchedule schedule = new EventSchedule();
  private final RandomGenerator random;
  private final Knobs knobs;
  private final InjectedBug bug;
  private final SafetyChecker checker;
  private final Coverage coverage = new Coverage();
  private final SimulatedClients clients;
  private final SimulatedNetwork network;
  private final Map<Integer, SimulatedHost> hosts = new TreeMap<>();

  /// For each node, the first request that it received in the latest term.
  private final Map<Integer, Event.Received> firstRequests = new TreeMap<>();

  /// The node that has lost its disk and has not yet received its data again; 0 for none. One at a
  /// time: a majority that loses its disks loses data.
  private int wiped;

  private boolean trouble = true;

  Simulation(long seed, InjectedBug bug) {
    this.random = new Random(seed);
    this.bug = bug;
    this.knobs = Knobs.random(random);
    this.checker = new SafetyChecker(knobs.membership());
    this.clients = new SimulatedClients(checker, coverage);
    this.network = new SimulatedNetwork(schedule, random, knobs, this::arrive);
    // A node with a lease must see every write as soon as it is acknowledged. So the simulation
    // reads by lease after every acknowledgement, and after every event of the node.
    clients.afterAcknowledgement(() -> hosts.values().forEach(SimulatedHost::readByLease));
    if (bug == InjectedBug.NONE) {
      checker.compareTime(new SafetyChecker.ClusterTimeChecker(schedule::now, knobs.drift()));
    }
    if (bug != InjectedBug.NONE && !bug.isFoundByPromises()) {
      checker.ignorePromises();
    }
    List<Integer> ids = new ArrayList<>(knobs.membership().members());
    for (int i = 0; i < knobs.spares(); i++) {
      ids.add(knobs.membership().members().getLast() + 1 + i);
    }
    for (int id : ids) {
      SimulatedNode node = new SimulatedNode(id, knobs.membership(), knobs.options(), checker);
      if (knobs.tellsDisksApart() || !knobs.membership().isMember(id)) {
        node.incarnate(incarnation());
      }
      SimulatedHost host =
          new SimulatedHost(schedule, random, node, network, clients, bug, coverage, knobs);
      host.whenCandidate(() -> hideElection(host));
      host.tellsWhatIsDue = seed % WITH_DEADLINES == 0;
      hosts.put(id, host);
    }
  }

  Simulation(long seed, FollowerReadBug bug) {
    this(seed, InjectedBug.NONE);
    hosts.values().forEach(host -> host.followerReadBug = bug);
  }

  private long incarnation() {
    return 1 + random.nextLong(1 << 20);
  }

  Coverage coverage() {
    return coverage;
  }

  /// Runs the simulation to its end.
  ///
  /// @throws SafetyChecker.Violation if a property of Raft does not hold
  /// @throws SafetyChecker.Stuck if the cluster does not recover
  void run() {
    hosts.values().forEach(SimulatedHost::start);
    work();
    disturb();
    schedule.runUntil(TROUBLE);
    trouble = false;
    healMajority();
    awaitProgress();
    healAll();
    awaitAgreement(); // a node must not need a new write to catch up
    awaitProgress();
    awaitAgreement();
    restartWithDelayedRequest(pick());
    awaitAgreement();
  }

  private void arrive(int from, int to, Message message) {
    if (message instanceof Message.Replicate || message instanceof Message.OfferSnapshot) {
      firstRequests.merge(
          to,
          new Event.Received(from, message),
          (first, next) -> next.message().term() > first.message().term() ? next : first);
    }
    hosts.get(to).receive(from, message);
  }

  // What users do

  private void work() {
    schedule.in(
        1 + random.nextLong(4 * Knobs.MILLI),
        () -> {
          if (trouble) {
            request(pick());
            work();
          }
        });
  }

  private void request(SimulatedHost any) {
    // Mostly a node that leads, or believes that it does.
    SimulatedHost host = random.nextInt(8) == 0 ? any : someLeader(any);
    switch (random.nextInt(13)) {
      case 0, 1, 2, 3 -> host.on(proposals());
      case 8 -> {
        if (knobs.takesSnapshots() && any.isUp()) {
          any.takeSnapshot();
        }
      }
      case 9 -> {
        if (knobs.changesMembers() && random.nextInt(3) == 0) {
          host.on(new Event.MembershipAsked(clients.change(), randomChange()));
        }
      }
      case 4, 5, 6 ->
          host.on(
              new Event.ReadAsked(
                  IntStream.rangeClosed(0, random.nextInt(3))
                      .<Ticket>mapToObj(i -> clients.read())
                      .toList()));
      case 7 -> {
        if (random.nextInt(10) == 0) {
          int to = random.nextInt(hosts.size() + 1);
          host.on(new Event.TransferAsked(clients.transfer(), to));
        }
      }
      case 10, 11 -> readOnFollowers(any, host);
      default -> {} // reads by lease happen after every event, see SimulatedHost
    }
  }

  /// While several nodes believe that they lead, all others read through each of them.
  private void readOnFollowers(SimulatedHost any, SimulatedHost asked) {
    if (bug != InjectedBug.NONE) {
      return; // those bugs must show in the leader's own reads and writes
    }
    any.readVia(asked);
    List<SimulatedHost> leaders = leaders();
    if (leaders.size() > 1) {
      hosts.values().forEach(host -> leaders.forEach(host::readVia));
    }
  }

  /// A membership change as an operator might ask for it, sensible or not.
  private MembershipChange randomChange() {
    SimulatedNode node = pick().node();
    int id = node.id();
    // While a disk is being replaced, no change may take away another member.
    return switch (wiped != 0 ? 5 : random.nextInt(6)) {
      case 0, 1 -> {
        // An operator may not know the incarnation of the node's disk.
        long incarnation = random.nextBoolean() ? node.incarnation() : 0;
        int replaces = random.nextInt(4) == 0 ? pick().node().id() : 0;
        yield new MembershipChange.Add(
            id, new Membership.Member("n" + id, incarnation, random.nextInt(5) == 0, replaces));
      }
      case 2 -> new MembershipChange.Promote(List.of(id));
      case 3 -> new MembershipChange.Demote(id);
      case 4 ->
          new MembershipChange.Remove(
              random.nextBoolean() ? List.of(id) : List.of(id, pick().node().id()));
      default -> new MembershipChange.Readdress(id, "m" + random.nextInt(1000));
    };
  }

  private Event.Proposed proposals() {
    return new Event.Proposed(
        IntStream.rangeClosed(0, random.nextInt(4))
            .mapToObj(i -> new Event.Proposal(clients.write(), new byte[random.nextInt(100)]))
            .toList());
  }

  private List<SimulatedHost> leaders() {
    return hosts.values().stream().filter(SimulatedHost::isLeader).toList();
  }

  private SimulatedHost someLeader(SimulatedHost otherwise) {
    List<SimulatedHost> leaders = leaders();
    return leaders.isEmpty() ? otherwise : leaders.get(random.nextInt(leaders.size()));
  }

  private SimulatedHost pick() {
    return hosts.get(ids().get(random.nextInt(hosts.size())));
  }

  private List<Integer> ids() {
    return List.copyOf(hosts.keySet());
  }

  // What goes wrong

  private void disturb() {
    schedule.in(
        1 + random.nextLong(2 * knobs.faultEvery()),
        () -> {
          if (trouble) {
            fault(random.nextBoolean() ? someLeader(pick()) : pick());
            disturb();
          }
        });
  }

  private void fault(SimulatedHost host) {
    int id = host.node().id();
    switch (random.nextInt(bug == InjectedBug.NONE ? 20 : 18)) {
      case 18, 19 -> strand(someLeader(host));
      case 16 -> wipe(host);
      case 0, 1 -> restart(host);
      case 2 -> hosts.values().forEach(this::restart);
      case 3, 4 -> host.pause(random.nextLong(3 * TIMEOUT));
      case 5 -> host.stallDisk(random.nextLong(8 * TIMEOUT));
      case 6 -> network.split(ids());
      case 7 -> network.tatter(ids());
      case 8 -> isolate(host);
      case 9 -> ids().forEach(other -> network.cut(id, other));
      case 10 -> ids().forEach(other -> network.cut(other, id));
      case 11 -> {
        host.failDisk();
        startLater(host);
      }
      case 12 -> ids().forEach(other -> host.on(new Event.Unreachable(other)));
      case 13, 14 -> {
        // The old leader may be the last to learn of its successor.
        host.on(new Event.TransferAsked(clients.transfer(), random.nextInt(hosts.size() + 1)));
        schedule.in(random.nextLong(5 * Knobs.MILLI), () -> isolate(host));
      }
      case 15 -> {
        // One node no longer hears the leader, but all others do.
        network.cut(someLeader(pick()).node().id(), id);
      }
      default -> network.heal();
    }
    if (random.nextBoolean()) {
      schedule.in(random.nextLong(5 * TIMEOUT), network::heal);
    }
  }

  /// Isolates the old leaders during an election, so that there may be two leaders at a time.
  private void hideElection(SimulatedHost candidate) {
    if (trouble && random.nextInt(3) == 0) {
      hosts.values().stream()
          .filter(host -> host != candidate && host.isLeader())
          .forEach(this::isolate);
      schedule.in(random.nextLong(2 * TIMEOUT), network::heal);
    }
  }

  /// Cuts off a leader and one node that keeps reading through it, at times just as it begins to
  /// remove two others. The rest notice at once, and may elect a successor while it still leads.
  private void strand(SimulatedHost leader) {
    int id = leader.node().id();
    List<Integer> pair = List.of(id, pick().node().id());
    List<Integer> rest = ids().stream().filter(other -> !pair.contains(other)).toList();
    network.separate(pair, ids());
    rest.forEach(other -> hosts.get(other).on(new Event.Unreachable(id)));
    if (knobs.changesMembers() && wiped == 0 && rest.size() > 2 && random.nextBoolean()) {
      MembershipChange change = new MembershipChange.Remove(rest.subList(0, 2));
      leader.on(new Event.MembershipAsked(clients.change(), change));
    }
  }

  private void isolate(SimulatedHost host) {
    int id = host.node().id();
    for (int other : trouble ? ids() : List.<Integer>of()) {
      network.cut(id, other);
      network.cut(other, id);
    }
  }

  /// Replaces the disk of a node by an empty one, if the cluster can bear it.
  private void wipe(SimulatedHost host) {
    SimulatedNode node = host.node();
    Membership members = checker.membership();
    if (wiped != 0 && isRestored(hosts.get(wiped).node())) {
      wiped = 0;
    }
    boolean bearable =
        knobs.tellsDisksApart()
            && wiped == 0
            && members.voters().size() >= 3
            && hosts.values().stream().allMatch(h -> isPlain(h.node()))
            && isNoChangeWaiting()
            && node.mayTakePart();
    if (bearable) {
      coverage.count("disk wiped");
      wiped = node.id();
      host.crash();
      node.wipe(bug.keepsTheIncarnationOfALostDisk() ? node.incarnation() : incarnation());
      startLater(host);
    }
  }

  /// A membership change may be decided before the cluster can notice a lost node or disk, and then
  /// need exactly that one.
  private boolean isNoChangeWaiting() {
    return hosts.values().stream()
        .noneMatch(h -> h.inbox.stream().anyMatch(e -> e instanceof Event.MembershipAsked));
  }

  /// Whether the configuration of this node, if it has one, is not joint and has at least three
  /// voters.
  private static boolean isPlain(SimulatedNode node) {
    Membership current = node.currentMembership();
    return current.voters().isEmpty() || (!current.isJoint() && current.voters().size() >= 3);
  }

  /// Whether a node has received again everything that was on its lost disk.
  private boolean isRestored(SimulatedNode node) {
    Membership members = checker.membership();
    boolean known =
        !members.isMember(node.id())
            || members.member(node.id()).incarnation() == node.incarnation();
    return known
        && node.mayTakePart()
        && (!members.isMember(node.id()) || node.disk().durable().holds(lastCommitted()));
  }

  private Position lastCommitted() {
    return checker.committed().isEmpty()
        ? Position.ORIGIN
        : checker.committed().getLast().position();
  }

  private void restart(SimulatedHost host) {
    host.crash();
    startLater(host);
  }

  private void startLater(SimulatedHost host) {
    schedule.in(
        random.nextLong(random.nextBoolean() ? TIMEOUT / 10 : 5 * TIMEOUT),
        () -> {
          if (trouble) {
            host.start();
          }
        });
  }

  // What must be fine in the end

  /// Heals a majority of every half. The other nodes may stay down or isolated.
  private void healMajority() {
    network.heal();
    network.use(knobs.healed());
    List<Integer> broken = new ArrayList<>();
    // Bootstrapping a cluster needs all initial members, and a node that lost its disk does not
    // count yet.
    boolean bootstrapped = hosts.values().stream().allMatch(h -> h.node().mayTakePart());
    boolean mayBreak = bootstrapped && isNoChangeWaiting();
    for (SimulatedHost host : hosts.values()) {
      int id = host.node().id();
      List<Integer> without = new ArrayList<>(broken);
      without.add(id);
      if (wiped != 0) {
        without.add(wiped);
      }
      if (mayBreak && random.nextBoolean() && isNoLearner(id) && hasQuorumWithout(without)) {
        broken.add(id);
        breakForGood(host);
      } else {
        host.use(knobs.healed());
        host.start();
      }
    }
  }

  /// A learner that fails just when it is promoted could cost the cluster its quorum.
  private boolean isNoLearner(int id) {
    return hosts.values().stream()
        .noneMatch(host -> host.node().currentMembership().learners().contains(id));
  }

  private void breakForGood(SimulatedHost host) {
    int id = host.node().id();
    switch (random.nextInt(4)) {
      case 0 -> host.crash();
      case 1 -> ids().forEach(other -> network.cut(id, other));
      case 2 -> ids().forEach(other -> network.cut(other, id));
      default -> host.stallDisk(PATIENCE);
    }
  }

  private boolean hasQuorumWithout(List<Integer> broken) {
    List<Membership> all = new ArrayList<>(List.of(checker.membership()));
    hosts.values().forEach(host -> all.add(host.node().currentMembership()));
    return all.stream()
        .filter(membership -> !membership.voters().isEmpty())
        .allMatch(membership -> SafetyChecker.isQuorum(membership, id -> !broken.contains(id)));
  }

  private void healAll() {
    network.heal();
    for (SimulatedHost host : hosts.values()) {
      host.use(knobs.healed());
      host.start();
    }
  }

  /// The first message for the new process is a duplicate of an old request. No write follows.
  private void restartWithDelayedRequest(SimulatedHost host) {
    schedule.runUntil(schedule.now() + TIMEOUT); // lets the last writes finish
    host.crash();
    host.start();
    Event.Received delayed = firstRequests.get(host.node().id());
    if (delayed != null) {
      host.on(delayed);
    }
  }

  private void awaitProgress() {
    int before = clients.writes();
    long end = schedule.now() + PATIENCE;
    while (clients.writes() < before + 3) {
      if (schedule.now() >= end) {
        throw new SafetyChecker.Stuck("no progress since the cluster was healed");
      }
      schedule.runUntil(schedule.now() + TIMEOUT / 2);
      SimulatedHost leader = someLeader(pick());
      leader.on(proposals());
    }
  }

  private void awaitAgreement() {
    long end = schedule.now() + PATIENCE;
    while (!agree()) {
      if (schedule.now() >= end) {
        throw new SafetyChecker.Stuck("no agreement after the cluster was healed");
      }
      schedule.runUntil(schedule.now() + TIMEOUT);
    }
  }

  private boolean agree() {
    Membership members = checker.membership();
    return !members.isJoint()
        && members.members().stream()
            .map(id -> hosts.get(id).node())
            .allMatch(
                node ->
                    node.applied().equals(checker.committed())
                        && node.disk().durable().entries().equals(checker.committed()));
  }

  String describe() {
    StringBuilder text = new StringBuilder();
    text.append("committed ").append(checker.committed().size()).append(", ").append(knobs);
    hosts.values().forEach(h -> text.append("\n  ").append(h.node()));
    return text.toString();
  }
}
