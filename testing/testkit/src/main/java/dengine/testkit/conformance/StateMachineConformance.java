package dengine.testkit.conformance;

import dengine.engine.spi.StateMachine;
import java.util.ArrayList;
import java.util.List;

/// The conformance suite for state machines. It checks the contract of [StateMachine]:
///
/// - The machine is deterministic: the same commands produce the same results and the same state,
///   however they are batched.
/// - When `apply` returns, every reader sees the batch.
/// - Entries that are not commands change nothing and get no result. The engine owns the batches
///   and their bytes.
/// - A view is unaffected by later commands and does not block them. It can be closed at any time,
///   whether or not it was written.
/// - Restoring a snapshot replaces the entire state. A truncated or unreadable one is rejected.
/// - `appliedIndex` is never ahead of the state that is recovered after `close` or a crash. If the
///   machine stores a term and a time, they belong to that entry.
/// - A machine recognizes its own state. Discarding the state permanently resets the machine.
/// - A [StateMachine#digest], if there is one, changes with the state. It is unaffected by batch
///   sizes, restarts and restores.
/// - If the subject [writes parts][StateMachineSubject#writesParts], they restore the whole state,
///   match their checksums and never change. No part of an earlier state is reused after a restore.
///
/// The suite cannot detect a dependency on a clock or random value that happens to be constant
/// within one process (the simulator finds some of these). Nor can it detect data races with
/// readers (use jcstress). The machine need not detect corrupt bytes in a snapshot, because the
/// storage engine verifies the snapshot first.
public final class StateMachineConformance {

  private StateMachineConformance() {}

  /// Returns the suite for this state machine.
  public static <M extends StateMachine> Conformance of(StateMachineSubject<M> subject) {
    List<Conformance.Check> checks = new ArrayList<>(new ApplyRules<>(subject).checks());
    ReopenRules<M> reopening = new ReopenRules<>(subject);
    checks.addAll(reopening.checks());
    DigestRules<M> digests = new DigestRules<>(subject);
    checks.addAll(digests.checks());
    List<Conformance.LeftOut> leftOut = new ArrayList<>();
    List<Conformance.Check> ofSnapshots = new ArrayList<>(new ViewRules<>(subject).checks());
    ofSnapshots.addAll(reopening.ofSnapshots());
    ofSnapshots.addAll(new RestoreRules<>(subject).checks());
    ofSnapshots.addAll(digests.ofSnapshots());
    if (subject.writesParts()) {
      ofSnapshots.addAll(new MachinePartRules<>(subject).checks());
    }
    if (subject.takesSnapshots()) {
      checks.addAll(ofSnapshots);
    } else {
      for (Conformance.Check check : ofSnapshots) {
        leftOut.add(new Conformance.LeftOut(check.rule(), "the machine takes no snapshots"));
      }
    }
    return new Conformance(checks, leftOut);
  }
}
