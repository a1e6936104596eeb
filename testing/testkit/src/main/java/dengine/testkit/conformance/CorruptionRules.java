package dengine.testkit.conformance;

import static dengine.testkit.conformance.StorageScenario.NODE;

import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import dengine.testkit.conformance.Conformance.Check;
import dengine.testkit.conformance.StorageSubject.Ability;
import dengine.testkit.conformance.StorageSubject.Place;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/// Conformance rules for corrupt data and disk failures.
final class CorruptionRules {

  private static final int CORRUPTIONS = 120;

  private final StorageSubject subject;

  CorruptionRules(StorageSubject subject) {
    this.subject = subject;
  }

  List<Check> afterCorruption() {
    return List.of(new Check("damageIsRefusedOrHarmless", this::corruptionIsRejectedOrHarmless));
  }

  List<Check> afterFailure() {
    return List.of(
        new Check("aFailedWriteIsFinal", () -> failureIsFinal(false)),
        new Check("aFailedSyncIsFinal", () -> failureIsFinal(true)));
  }

  /// Corruption in the last batch may remove the end of the log, because it looks like an
  /// interrupted write. All other data must be either unchanged or rejected.
  private void corruptionIsRejectedOrHarmless() throws Exception {
    int rejected = 0;
    for (int seed = 1; seed <= CORRUPTIONS; seed++) {
      try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories()) {
        Place place = subject.place(temporaryDirectories.directory());
        StorageScenario story = new StorageScenario(place, seed % 4);
        for (int i = 0; i < 5; i++) {
          story.append();
          story.force();
        }
        byte[] state = SnapshotFileRules.bytes(20_000);
        Snapshot snapshot =
            StorageScenario.finish(story.engine().snapshots(), SnapshotFileRules.point(1), state);
        story.append();
        List<ExpectedLogState> possible = story.possible();
        story.force();
        story.close();
        place.damage(new SplittableRandom(seed));
        rejected += look(place, possible, snapshot, state) ? 1 : 0;
      } catch (AssertionError e) {
        throw new AssertionError("corruption scenario " + seed + ": " + e.getMessage(), e);
      }
    }
    RuleAssertions.holds(rejected > 0, "none of " + CORRUPTIONS + " flipped bits was detected");
  }

  /// @return whether anything was rejected
  private static boolean look(
      Place place, List<ExpectedLogState> possible, Snapshot snapshot, byte[] state)
      throws IOException {
    try (StorageEngine engine = place.open(NODE)) {
      boolean found =
          possible.stream().anyMatch(model -> model.difference(engine.log(), 0).isEmpty());
      RuleAssertions.holds(found, "a corrupt log was recovered: " + engine.log().recovered());
      SnapshotStore store = engine.snapshots();
      if (store.list().contains(snapshot)) {
        byte[] read = SnapshotFileRules.state(store, snapshot);
        RuleAssertions.holds(Arrays.equals(read, state), "a corrupt snapshot was served");
      }
      return store.list().isEmpty();
    } catch (StorageException e) {
      return true;
    }
  }

  private void failureIsFinal(boolean sync) throws Exception {
    try (TemporaryDirectories temporaryDirectories = new TemporaryDirectories()) {
      Place place = subject.place(temporaryDirectories.directory());
      StorageScenario story = new StorageScenario(place, 3);
      for (int i = 0; i < 5; i++) {
        story.append();
      }
      story.force();
      if (sync) {
        story.append();
      }
      place.failNext();
      RuleAssertions.rejected(
          "writing to a disk that fails",
          () -> {
            if (!sync) {
              story.append();
            }
            story.log().force();
          });
      for (int i = 0; i < 2; i++) {
        RuleAssertions.rejected("a sync after a failure", () -> story.log().force());
      }
      List<ExpectedLogState> possible = story.possible();
      try {
        story.close();
      } catch (StorageException e) {
        // It may say so once more.
      }
      if (subject.abilities().contains(Ability.POWER_CUT)) {
        for (int i = 0; i < 20; i++) {
          CrashRules.found(
              place.afterPowerCut(new SplittableRandom(i)), possible, 0, "after a failure");
        }
      }
    }
  }
}
