package dengine.testkit.simulation.workload;

import dengine.api.Bytes;
import dengine.api.WatchEvent;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;

/// The events that one watcher received, compared with the changes that happened: in order, once,
/// without gaps or inventions, with correct previous values, and progress never ahead of events.
final class WatchedEvents {

  private final SimulatedCluster cluster;
  private final ExpectedChanges ledger;
  private final String name;
  private final Bytes what;
  private final boolean prefix;
  private final boolean previous;

  /// Of the revision that is being told; everything before it was.
  private final Set<WatchEvent.Change> seen = new HashSet<>();

  private long revision;
  private boolean whole = true;
  private long excusedExpiry = -1;

  /// @param from first revision whose changes are told
  WatchedEvents(
      SimulatedCluster cluster,
      ExpectedChanges ledger,
      String name,
      Bytes what,
      boolean prefix,
      boolean previous,
      long from) {
    this.cluster = cluster;
    this.ledger = ledger;
    this.name = name;
    this.what = what;
    this.prefix = prefix;
    this.previous = previous;
    this.revision = from - 1;
  }

  /// The revision to resume from on another node. The events in [#toldAlready] are skipped.
  long resumeFrom() {
    return whole ? revision + 1 : revision;
  }

  /// The revision up to which everything was told.
  long complete() {
    return whole ? revision : revision - 1;
  }

  /// The events that were already delivered from the revision to resume from.
  Set<WatchEvent.Change> toldAlready() {
    return whole ? Set.of() : Set.copyOf(seen);
  }

  /// A put that is rebuilt from the key's record comes without an expiry that it directly followed.
  void excuseExpiryAt(long compacted) {
    excusedExpiry = compacted;
  }

  void told(SimulatedMachine where, WatchEvent event) {
    switch (event) {
      case WatchEvent.Change change -> changed(where, change);
      case WatchEvent.Progress(long upTo) -> complete(where, upTo, "progress");
      case WatchEvent.Canceled last -> complete(where, last.revision(), "the last event");
    }
  }

  private void changed(SimulatedMachine where, WatchEvent.Change change) {
    long at = change.revision();
    check(
        whole ? at > revision : at >= revision,
        where,
        () -> "was told of " + change + " after revision " + revision);
    if (at > revision) {
      check(
          at <= ledger.last(),
          where,
          () -> "was told of " + change + ", which no node has reached");
      finish(where, at - 1);
      revision = at;
      whole = false;
      seen.clear();
    }
    boolean happened =
        ledger.at(at).stream().anyMatch(real -> asTold(real).equals(change)) && concerns(change);
    check(happened, where, () -> "was told of " + change + ", there were " + ledger.at(at));
    check(seen.add(change), where, () -> "was told twice of " + change);
  }

  private void complete(SimulatedMachine where, long upTo, String by) {
    check(
        upTo <= ledger.last() || upTo <= revision,
        where,
        () -> by + " tells of revision " + upTo + ", no node is beyond " + ledger.last());
    if (upTo > revision || (upTo == revision && !whole)) {
      finish(where, upTo);
      revision = upTo;
      whole = true;
      seen.clear();
    }
  }

  /// Everything up to a revision must have been told.
  private void finish(SimulatedMachine where, long upTo) {
    for (Set<WatchEvent.Change> all : ledger.between(resumeFrom(), upTo).values()) {
      for (WatchEvent.Change real : all) {
        boolean isExcused =
            real instanceof WatchEvent.Delete gone
                && gone.expired()
                && gone.revision() == excusedExpiry
                && gone.revision() == revision
                && !seen.isEmpty();
        check(
            !concerns(real)
                || isExcused
                || (real.revision() == revision && seen.contains(asTold(real))),
            where,
            () -> "was not told of " + real + " and is at " + upTo);
      }
    }
  }

  private WatchEvent.Change asTold(WatchEvent.Change real) {
    return previous ? real : ExpectedChanges.withoutPrevious(real);
  }

  private boolean concerns(WatchEvent.Change change) {
    return prefix ? change.key().startsWith(what) : change.key().equals(what);
  }

  private void check(boolean holds, SimulatedMachine where, Supplier<String> wrong) {
    if (!holds) {
      cluster.checker().check(false, where, name + " " + wrong.get());
    }
  }
}
