package dengine.testkit.conformance;

import dengine.testkit.conformance.Conformance.Check;
import dengine.testkit.conformance.Conformance.LeftOut;
import dengine.testkit.conformance.StorageSubject.Ability;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The conformance suite for storage engines. It checks the contract of
/// [dengine.engine.spi.StorageEngine] and its parts:
///
/// - Log: entries are read back unchanged, can be truncated, reset and compacted, and survive a
///   restart. Appended entries survive a process kill. Synced entries survive a power loss, along
///   with a prefix of the unsynced ones.
/// - Identity: it is assigned once and survives a restart. Another node's data is rejected.
/// - Snapshots: a snapshot becomes visible only when it is complete. An interrupted transfer
///   resumes where it stopped, and is rejected if the data does not match what was offered.
/// - Parts, if the subject [supports them][StorageSubject#supportsParts]: snapshots share a part,
///   which exists as long as one of them needs it. Its name, length and checksum identify it.
/// - Faults: corrupt data is rejected and never served. A write or sync failure is permanent.
///
/// Rules that need an ability the subject lacks are skipped and listed in [Conformance#leftOut].
public final class StorageEngineConformance {

  private StorageEngineConformance() {}

  /// Returns the suite for this storage engine.
  public static Conformance of(StorageSubject subject) {
    CrashRules crashes = new CrashRules(subject);
    CorruptionRules corruption = new CorruptionRules(subject);
    StoredPartRules parts = new StoredPartRules(subject);
    List<Check> afterPowerCut = new ArrayList<>(crashes.afterPowerCut());
    if (subject.supportsParts()) {
      afterPowerCut.addAll(parts.afterPowerCut());
    }
    Map<Ability, List<Check>> byAbility =
        Map.of(
            Ability.KILL, crashes.afterKill(),
            Ability.POWER_CUT, afterPowerCut,
            Ability.DAMAGE, corruption.afterCorruption(),
            Ability.FAILURE, corruption.afterFailure());
    List<Check> checks = new ArrayList<>(new LogRules(subject).checks());
    checks.addAll(new IdentityRules(subject).checks());
    checks.addAll(new SnapshotFileRules(subject).checks());
    checks.addAll(new TransferRules(subject).checks());
    if (subject.supportsParts()) {
      checks.addAll(parts.checks());
    }
    List<LeftOut> leftOut = new ArrayList<>();
    for (Ability ability : Ability.values()) {
      List<Check> some = byAbility.getOrDefault(ability, List.of());
      if (subject.abilities().contains(ability)) {
        checks.addAll(some);
      } else {
        some.forEach(
            check ->
                leftOut.add(new LeftOut(check.rule(), "the subject does not support " + ability)));
      }
    }
    return new Conformance(checks, leftOut);
  }
}
