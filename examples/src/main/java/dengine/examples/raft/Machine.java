package dengine.examples.raft;

import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.Event;
import dengine.raft.HardState;
import dengine.raft.Membership;
import dengine.raft.Message;
import dengine.raft.Position;
import dengine.raft.Raft;
import dengine.raft.RaftOptions;
import dengine.raft.RecoveredLog;
import dengine.raft.RecoveredLog.TermRun;
import dengine.raft.RoleChange;
import dengine.raft.SnapshotPoint;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The host of one core: carries out the core's effects, and reports when they are done. Some
/// fields stand for a disk and survive [#kill]; the core and the applied state do not.
final class Machine {

  /// A snapshot of the applied state.
  record Snapshot(SnapshotPoint point, List<String> state) {}

  /// Carries messages and snapshots between machines.
  interface Network {
    void send(int from, int to, Message message);

    /// The snapshot that a peer offered, if it still has it. Reports to the peer that it arrived.
    Optional<Snapshot> fetch(int from, int to, Message.OfferSnapshot offer);
  }

  private final int id;
  private final Membership initialMembers;
  private final Network network;

  // "On disk".
  private final TreeMap<Long, Entry> log = new TreeMap<>();
  private HardState hardState = HardState.INITIAL;
  private Position base = Position.ORIGIN;
  private long baseTime;
  private @Nullable Snapshot snapshot;

  // In the process.
  private final ArrayDeque<Event> inbox = new ArrayDeque<>();
  private @Nullable Raft core;
  private final List<String> applied = new ArrayList<>();
  private @Nullable Entry lastApplied;

  Machine(int id, Membership initialMembers, Network network) {
    this.id = id;
    this.initialMembers = initialMembers;
    this.network = network;
  }

  /// Starts the process from the contents of its disk.
  void start(long now) {
    inbox.clear();
    applied.clear();
    lastApplied = null;
    long from = 0;
    if (snapshot != null) {
      SnapshotPoint point = snapshot.point;
      if (!holds(point.position())) {
        // A crash between the arrival of the snapshot and the reset of the log.
        begin(point.position(), point.time());
        log.clear();
        hardState = new HardState(Math.max(hardState.term(), point.position().term()), 0);
      }
      applied.addAll(snapshot.state);
      from = point.position().index();
    }
    Raft.Start start = new Raft.Start(id, initialMembers, hardState, recovered(), from);
    core = new Raft(start, RaftOptions.DEFAULT, new SplittableRandom(id), now);
  }

  private boolean holds(Position position) {
    Entry entry = log.get(position.index());
    return position.equals(base) || (entry != null && entry.position().equals(position));
  }

  private RecoveredLog recovered() {
    List<TermRun> runs = new ArrayList<>();
    for (Entry entry : log.values()) {
      if (runs.isEmpty() || runs.getLast().term() != entry.term()) {
        runs.add(new TermRun(entry.index(), entry.term()));
      }
    }
    long last = log.isEmpty() ? base.index() : log.lastKey();
    long time = log.isEmpty() ? baseTime : log.lastEntry().getValue().time();
    return new RecoveredLog(base, runs, last, time);
  }

  /// Kills the process.
  void kill() {
    core = null;
  }

  boolean leads() {
    return core != null && core.roleChange().role() == RoleChange.Kind.LEADER;
  }

  List<String> applied() {
    return List.copyOf(applied);
  }

  long logBegins() {
    return base.index() + 1;
  }

  Optional<Snapshot> snapshot() {
    return Optional.ofNullable(snapshot);
  }

  /// Queues an event for the next [#work]. A dead machine receives nothing.
  void report(Event event) {
    if (core != null) {
      inbox.add(event);
    }
  }

  /// Passes the next event to the core, and carries out the effects.
  ///
  /// @return false if no event was queued
  boolean work(long now) {
    Raft alive = core;
    Event event = inbox.poll();
    if (alive == null || event == null) {
      return false;
    }
    // Resulting events are queued in the inbox, so that effects are executed in order.
    List<Effect> effects = new ArrayList<>();
    alive.on(now, event, effects::add);
    effects.forEach(this::carryOut);
    return true;
  }

  /// Takes a snapshot of the applied state. The core then says how much of the log to delete.
  void takeSnapshot() {
    if (lastApplied != null) {
      Position position = lastApplied.position();
      SnapshotPoint point = new SnapshotPoint(position, lastApplied.time(), initialMembers, 0);
      snapshot = new Snapshot(point, applied());
      report(new Event.SnapshotTaken(point, position.index() + 1));
    }
  }

  /// A switch without `default`: an effect that is added later breaks this at compile time.
  private void carryOut(Effect effect) {
    switch (effect) {
      case Effect.Persist change -> {
        persist(change);
        report(new Event.Persisted(change.sequence()));
      }
      case Effect.Send(int to, Message message) -> network.send(id, to, message);
      case Effect.Apply(List<Entry> entries) -> {
        entries.forEach(this::apply);
        report(new Event.Applied(entries.getLast().index()));
      }
      case Effect.ReadEntries(int reader, long from, long upTo, long unusedMaxBytes) -> {
        List<Entry> entries = List.copyOf(log.subMap(from, true, upTo, true).values());
        report(new Event.EntriesRead(reader, from, entries));
      }
      case Effect.Compact(Position upTo) -> compact(upTo);
      case Effect.SendSnapshot(int to, long term, long session) -> offer(to, term, session);
      case Effect.FetchSnapshot(int from, Message.OfferSnapshot offer) -> fetch(from, offer);
      case Effect.Install(SnapshotPoint point) -> install(point);
      case Effect.Found unused -> report(new Event.Founded());
      case Effect.Fatal(Throwable cause) -> throw new IllegalStateException(cause);
      // A real host responds to callers and publishes the leader here.
      case Effect.Accept unused -> {}
      case Effect.Refuse unused -> {}
      case Effect.ServeReads unused -> {}
      case Effect.Announce unused -> {}
      case Effect.Configured unused -> {}
    }
  }

  private void persist(Effect.Persist change) {
    change.hardState().ifPresent(next -> hardState = next);
    if (change.reset().isPresent()) {
      log.clear();
      begin(change.reset().get().position(), change.reset().get().time());
    }
    if (change.truncateFrom() > 0) {
      log.tailMap(change.truncateFrom(), true).clear();
    }
    change.entries().forEach(entry -> log.put(entry.index(), entry));
  }

  private void compact(Position upTo) {
    Entry last = log.get(upTo.index());
    if (last == null) {
      throw new IllegalStateException("there is no entry at " + upTo);
    }
    begin(upTo, last.time());
  }

  /// Drops the log up to this position.
  private void begin(Position position, long time) {
    base = position;
    baseTime = time;
    log.headMap(position.index(), true).clear();
  }

  private void apply(Entry entry) {
    lastApplied = entry;
    if (entry.kind() == Entry.Kind.COMMAND) {
      applied.add(new String(entry.payload(), StandardCharsets.UTF_8));
    }
  }

  private void offer(int to, long term, long session) {
    if (snapshot != null) {
      long bytes = snapshot.state.toString().length();
      long fingerprint = snapshot.state.hashCode();
      network.send(
          id, to, new Message.OfferSnapshot(term, session, snapshot.point, bytes, fingerprint));
    }
  }

  private void fetch(int from, Message.OfferSnapshot offer) {
    Optional<Snapshot> file = network.fetch(from, id, offer);
    if (file.isPresent()) {
      snapshot = file.get();
      report(new Event.SnapshotFetched(offer.point()));
    } else {
      report(new Event.FetchFailed(offer.point().position()));
    }
  }

  private void install(SnapshotPoint point) {
    applied.clear();
    applied.addAll(snapshot().orElseThrow().state);
    lastApplied = null; // the snapshot covers it: no new one is due
    report(new Event.Installed(point.position().index()));
  }
}
