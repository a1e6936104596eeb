package dengine.testkit.simulation;

import dengine.testkit.simulation.scenario.Coverage;
import dengine.testkit.simulation.scenario.FaultKind;
import dengine.testkit.simulation.workload.CommandKinds;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// Statistics summed over many runs. Thread-safe.
final class BatchStatistics {

  /// Rare events that must occur within a thousand runs, in addition to every kind of fault. An
  /// event that never occurs is not tested.
  static final List<String> MARKS =
      List.of(
          "served over the wire",
          "asked to take over",
          "compacted revision not read",
          "crash in recovery",
          "corrupt disk rejected",
          "different backups rejected",
          "disk wiped",
          "handed over",
          "history compacted automatically",
          "history restored from a snapshot",
          "incomplete last batch cut",
          "joint configuration left by another leader",
          "KEEP of a leased key through a follower",
          "KEEP of a leased key while a member is down",
          "deleted data erased from a disk",
          "largest command replicated",
          "leader drained",
          "leader gave away its own vote",
          "leader told that its term is over",
          "leadership announced",
          "learner promoted",
          "lease renewed in memory",
          "logs in conflict",
          "lone voter grown to three",
          "machine moved",
          "new disk not recognised",
          "oversized command rejected",
          "part corrupted",
          "part reused",
          "part skipped in a transfer",
          "parts received",
          "past read compared",
          "past revision read",
          "power cut with unsynced writes",
          "progress while faults persist",
          "put rejected by the quota",
          "read while behind after a restart",
          "repaired after a start without a state",
          "restored from a backup",
          "members joined a restored node",
          "restored majority restarted during the bootstrap",
          "role changed",
          "rolling restart",
          "single file received",
          "snapshot received",
          "snapshot rejected for lack of space",
          "snapshot rotten",
          "snapshot taken",
          "started without a state",
          "stopped itself",
          "stopped when asked",
          "three voters reduced to one",
          "told that it is no longer a member",
          "touch rejected by the quota",
          "transfer continued after a restart of the sender",
          "transfer continued by another sender",
          "transfer of parts resumed",
          "transfer resumed",
          "vote denied",
          "voter again after its disk was lost",
          "voter replaced",
          "watch compacted by a restore",
          "watch ended by a compaction",
          "watch of a key started before a compaction",
          "watch received changes from before a snapshot",
          "whole revisions delivered",
          "write rejected by a follower's quota");

  private final long start = System.nanoTime();
  private final Coverage coverage = new Coverage();
  private long seeds;
  private double clusterSeconds;
  private double nodeSeconds;
  private long successes;
  private long unknown;
  private long looks;
  private long elections;
  private long undecided;

  synchronized void add(Simulation.Outcome outcome) {
    seeds++;
    clusterSeconds += outcome.nanos() / 1e9;
    nodeSeconds += outcome.nanos() / 1e9 * outcome.nodes();
    successes += outcome.successes();
    unknown += outcome.unknown();
    looks += outcome.looks();
    elections += outcome.elections();
    undecided += outcome.decided() ? 0 : 1;
    coverage.addAll(outcome.marks());
  }

  synchronized long seeds() {
    return seeds;
  }

  synchronized double clusterSeconds() {
    return clusterSeconds;
  }

  synchronized long unknown() {
    return unknown;
  }

  synchronized long elections() {
    return elections;
  }

  synchronized long successes() {
    return successes;
  }

  synchronized long looks() {
    return looks;
  }

  synchronized long undecided() {
    return undecided;
  }

  synchronized Map<String, Long> marks() {
    return new TreeMap<>(coverage.counts());
  }

  /// What should have happened at least once and did not.
  synchronized List<String> missing() {
    List<String> missing =
        new ArrayList<>(
            MARKS.stream().filter(mark -> !coverage.counts().containsKey(mark)).toList());
    for (FaultKind kind : FaultKind.values()) {
      if (!kind.isStanding() && !coverage.counts().containsKey(kind.name())) {
        missing.add(kind.name());
      }
    }
    CommandKinds.ofStoreWorkload().stream()
        .filter(kind -> !coverage.counts().containsKey(kind))
        .forEach(missing::add);
    return missing;
  }

  synchronized String report() {
    double seconds = (System.nanoTime() - start) / 1e9;
    return String.format(
        Locale.ROOT,
        "%d seeds in %.1f s (%.0f a minute): %.2f cluster-hours, %.2f node-hours, %.0f and %.0f"
            + " times real time%n"
            + "%d elections, %d responses, %d unknown outcomes, %d disk checks, %d searches"
            + " undecided%n%s%n",
        seeds,
        seconds,
        seeds * 60 / seconds,
        clusterSeconds / 3600,
        nodeSeconds / 3600,
        clusterSeconds / seconds,
        nodeSeconds / seconds,
        elections,
        successes,
        unknown,
        looks,
        undecided,
        coverage.counts());
  }
}
