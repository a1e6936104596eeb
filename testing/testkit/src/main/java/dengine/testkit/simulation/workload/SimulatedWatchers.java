package dengine.testkit.simulation.workload;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.CompactedException;
import dengine.api.KeyRange;
import dengine.api.WatchEvent;
import dengine.api.WatchEvent.Reason;
import dengine.api.WatchOptions;
import dengine.embedded.EmbeddedEngine;
import dengine.kv.watch.WatchLimits;
import dengine.testkit.simulation.Violation;
import dengine.testkit.simulation.machine.NodeProcess;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.scenario.EventScheduler;
import dengine.testkit.simulation.scenario.InjectedBug;
import dengine.testkit.simulation.scenario.RunParameters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Clients that watch keys and resume on other nodes, either explicitly or automatically through
/// the remote client. With a history, two of them watch as etcd's clients do, and all sometimes go
/// back to the floor. Only a compaction may stop them.
final class SimulatedWatchers {

  private static final int MOST = 3;
  private static final Bytes PREFIX = Bytes.of("/");
  private static final int PATIENCE_TIMEOUTS = 100;

  private final SimulatedCluster cluster;
  private final EventScheduler scheduler;
  private final RandomGenerator random;
  private final RunParameters parameters;
  private final ExpectedChanges ledger;
  private final List<Seat> seats = new ArrayList<>();

  /// Whether watchers leave nodes that are no members any more, since these receive nothing.
  private boolean ending;

  /// A watch of either protocol.
  ///
  /// @param revision after which it starts
  /// @param listen takes the receiver of its events
  record Started(long revision, Consumer<Consumer<WatchEvent>> listen, Runnable close) {}

  SimulatedWatchers(SimulatedCluster cluster, ExpectedChanges ledger) {
    this.cluster = cluster;
    this.scheduler = cluster.scheduler();
    this.random = cluster.random();
    this.parameters = cluster.parameters();
    this.ledger = ledger;
  }

  /// Bounds that are reached, and progress that comes often.
  static WatchLimits limits(SimulatedCluster cluster) {
    RandomGenerator random = cluster.random();
    return WatchLimits.DEFAULT
        .withHistory(1 << (2 + random.nextInt(11)), 1L << (10 + random.nextInt(12)))
        .withBuffer(1 << random.nextInt(8), 1L << (8 + random.nextInt(12)))
        .withProgressInterval(Duration.ofNanos(cluster.parameters().electionTimeout()));
  }

  void begin(Optional<AsyncClient> overTheWire) {
    for (int i = 1; i <= MOST; i++) {
      seats.add(new Seat("spectator " + i, null, false));
    }
    for (int i = 1; i <= 2 && ledger.history().isConfigured(); i++) {
      seats.add(new Seat("etcd spectator " + i, null, true));
    }
    overTheWire.ifPresent(client -> seats.add(new Seat("remote spectator", client, false)));
    seats.forEach(Seat::tick);
  }

  /// Waits until all have been told everything, in a cluster that is healthy.
  void awaitEnd() {
    ending = true;
    seats.forEach(Seat::leave);
    long end = scheduler.now() + PATIENCE_TIMEOUTS * parameters.electionTimeout();
    long last = ledger.last();
    while (!seats.stream().allMatch(seat -> seat.watchedEvents().complete() >= last)) {
      scheduler.runUntil(scheduler.now() + parameters.electionTimeout());
      cluster.checker().verify();
      if (scheduler.now() > end) {
        throw new Violation("watchers do not receive what happened: " + seats + " of " + last);
      }
    }
    cluster.checker().verify();
  }

  /// Where one sits and watches, for the time being.
  private final class Seat {
    private final String name;
    private final @Nullable AsyncClient overTheWire;
    private final Bytes what;
    private final boolean prefix = random.nextBoolean();
    private final boolean previous;
    private final boolean wholeRevisions;
    private WatchedEvents watchedEvents;
    private @Nullable NodeProcess process;
    private @Nullable Started watching;
    private boolean asked;

    /// Events that the current node will deliver again.
    private final Set<WatchEvent.Change> known = new HashSet<>();

    /// The number of the current watch. Responses to requests for earlier ones are stale.
    private int attempt;
    /// What the last attempt ended with, for people.
    private String rejection = "";

    Seat(String name, @Nullable AsyncClient overTheWire, boolean wholeRevisions) {
      this.name = name;
      this.wholeRevisions = wholeRevisions;
      this.previous = random.nextInt(3) == 0 || wholeRevisions;
      this.overTheWire = overTheWire;
      this.what = prefix ? PREFIX : Bytes.of("/k" + random.nextInt(parameters.keys()));
      this.watchedEvents = spectator(0);
    }

    WatchedEvents watchedEvents() {
      return watchedEvents;
    }

    private WatchedEvents spectator(long from) {
      return new WatchedEvents(cluster, ledger, name, what, prefix, previous, from);
    }

    /// Now and then a watcher checks whether its node still runs, and sometimes moves to another.
    void tick() {
      scheduler.in(
          1 + random.nextLong(2 * parameters.electionTimeout()),
          () -> {
            NodeProcess current = process;
            boolean gone = current != null && !current.isAlive();
            if (gone || (watching != null && !ending && random.nextInt(8) == 0)) {
              leave();
              rewindSometimes();
            }
            if (watching == null && !asked) {
              sit();
            }
            tick();
          });
    }

    private void rewindSometimes() {
      if (ledger.history().isConfigured() && !ending && random.nextInt(3) == 0) {
        long oldest = ledger.history().compactedAt(ledger.last()).watch();
        watchedEvents = spectator(Math.max(1, oldest - 1 + random.nextInt(4)));
      }
    }

    private void leave() {
      Started current = watching;
      NodeProcess there = process;
      watching = null;
      process = null;
      asked = false;
      attempt++;
      if (current == null) {
        return;
      }
      if (there == null) {
        current.close().run();
      } else if (there.isAlive()) {
        there.machine().run(there, current.close());
      }
    }

    private SimulatedMachine someone() {
      if (!ending) {
        return cluster.anyone(random);
      }
      List<Integer> members = cluster.checker().memberships().last().members();
      return cluster.machine(members.get(random.nextInt(members.size())));
    }

    private void sit() {
      AsyncClient client = overTheWire;
      SimulatedMachine machine = someone();
      NodeProcess there = machine.process();
      if (client != null) {
        asked = true;
        ask(machine, 0, from -> watch(client, from));
      } else if (there != null) {
        asked = true;
        process = there;
        machine.run(
            there,
            () -> {
              if (there.running() instanceof EngineProcess(EmbeddedEngine engine)) {
                ask(machine, engine.store().revision(), from -> watch(there, engine, from));
              } else {
                asked = false;
              }
            });
      }
    }

    private CompletableFuture<Started> watch(NodeProcess there, EmbeddedEngine engine, long from) {
      KeyRange keys = prefix ? KeyRange.prefix(what) : KeyRange.only(what);
      return wholeRevisions
          ? WholeRevisionWatch.start(cluster, ledger, there, engine, keys, from)
          : watch(engine.client().async(), from);
    }

    private CompletableFuture<Started> watch(AsyncClient client, long from) {
      WatchOptions options = new WatchOptions(from, previous, random.nextInt(3) * 8);
      return (prefix ? client.watchPrefix(what, options) : client.watch(what, options))
          .thenApply(watch -> new Started(watch.revision(), watch::listen, watch::close));
    }

    /// The first watch starts now, a later one after the last event received.
    ///
    /// @param applied by the node that is asked; 0 if that is not known
    private void ask(
        SimulatedMachine machine, long applied, LongFunction<CompletableFuture<Started>> start) {
      long from = watchedEvents.complete() < 0 ? 0 : watchedEvents.resumeFrom();
      if (from > 0 && cluster.plan().bug() == InjectedBug.WATCH_RESUMES_ONE_TOO_LATE) {
        from++;
      }
      CompletableFuture<Started> asking = start.apply(from);
      long began = from;
      int mine = attempt;
      CompletableFuture<Void> unused =
          asking.handle(
              (watch, failure) -> {
                if (mine != attempt) {
                  if (watch != null) {
                    watch.close().run();
                  }
                  return null;
                }
                asked = false;
                if (failure == null) {
                  checkStart(machine, began, applied);
                  begun(watch, began, machine);
                } else {
                  rejected(machine, began, failure);
                }
                return null;
              });
    }

    /// Only a single key may be watched from a revision that an automatic compaction has removed.
    /// [WatchedEvents] checks that it misses nothing.
    private void checkStart(SimulatedMachine machine, long from, long applied) {
      if (from == 0 || from >= ledger.history().compactedAt(applied).watch()) {
        return;
      }
      if (prefix || from < ledger.history().compactedAt(applied).byClient()) {
        ledger.history().fail(machine, name + " started at compacted revision " + from);
      }
      cluster.coverage().hit("watch of a key started before a compaction");
      watchedEvents.excuseExpiryAt(from);
    }

    private void begun(Started watch, long from, SimulatedMachine machine) {
      watching = watch;
      if (from == 0) {
        watchedEvents = spectator(watch.revision() + 1);
      } else {
        cluster.coverage().hit("watch resumed");
      }
      known.clear();
      known.addAll(watchedEvents.toldAlready());
      watch.listen().accept(event -> told(watch, machine, event));
    }

    @Override
    public String toString() {
      return name
          + " at "
          + watchedEvents.complete()
          + (watching == null ? ", nowhere" : "")
          + (asked ? ", asking" : "")
          + rejection;
    }

    private void rejected(SimulatedMachine machine, long from, Throwable failure) {
      Throwable cause = failure instanceof CompletionException e ? e.getCause() : failure;
      rejection = ", rejected: " + cause;
      if (cause instanceof CompactedException) {
        requireCompacted(machine, from);
        if (ending || random.nextInt(4) == 0) {
          startAgain();
        }
      }
    }

    private void requireCompacted(SimulatedMachine machine, long from) {
      SystemUnderTest.RunningNode node = overTheWire == null ? machine.running() : null;
      long applied = node == null ? ledger.last() : node.position();
      if (from >= ledger.history().retainedAt(applied).watch()) {
        ledger.history().fail(machine, name + " was wrongly told that " + from + " is compacted");
      }
    }

    /// Starts again from now, as after a scan of the current state.
    private void startAgain() {
      cluster.coverage().hit("watch compacted");
      watchedEvents = spectator(0);
    }

    private void told(Started by, SimulatedMachine machine, WatchEvent event) {
      if (!by.equals(watching)) {
        return;
      }
      if (event instanceof WatchEvent.Change change && known.remove(change)) {
        return;
      }
      watchedEvents.told(machine, event);
      if (event instanceof WatchEvent.Change change) {
        cluster.coverage().hit("watched change told");
        cluster
            .coverage()
            .hitIf(
                overTheWire == null && change.revision() <= ledger.restoredAt(machine),
                "watch received changes from before a snapshot");
      }
      if (event instanceof WatchEvent.Canceled last) {
        watching = null;
        process = null;
        cluster.coverage().hitIf(last.reason() == Reason.BUFFER_OVERFLOW, "watch too slow");
        if (last.reason() == Reason.COMPACTED
            || (wholeRevisions && last.reason() != Reason.STOPPED)) {
          cluster.coverage().hitIf(ledger.history().isConfigured(), "watch ended by a compaction");
          requireCompacted(machine, last.revision() + 1);
        }
        rejection = ", ended: " + last;
        // As in etcd, a watch may be created and then end at once, on every attempt.
        if (last.reason() == Reason.COMPACTED && (overTheWire != null || ending)) {
          startAgain();
        }
      }
    }
  }
}
