package dengine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Nodes that were restored from different backups by mistake. These tests drive the core directly,
/// because the checkers of a scenario allow only one history.
final class DifferentBackupsTest {

  private static final RecoveredLog MONDAY = backup(100, 3, 5000);

  private static RecoveredLog backup(long index, long term, long time) {
    return new RecoveredLog(new Position(index, term), List.of(), index, time);
  }

  private static Raft start(int id, Raft.Bootstrap bootstrap, RecoveredLog log) {
    HardState vote = new HardState(log.base().term(), 0);
    Raft.Start start =
        new Raft.Start(
            id, id, "", bootstrap, Membership.of(1, 2), 0, List.of(), vote, log, log.lastIndex());
    return new Raft(start, RaftOptions.DEFAULT, new SplittableRandom(id), 0);
  }

  private static List<Effect> on(Raft node, Event event) {
    List<Effect> effects = new ArrayList<>();
    node.on(0, event, effects::add);
    return effects;
  }

  /// What initial member 1 does when initial member 2 introduces itself.
  private static List<Effect> introduce(RecoveredLog first, RecoveredLog second) {
    Effect.Send introduction =
        (Effect.Send) on(start(2, Raft.Bootstrap.FOUND, second), new Event.Tick()).getLast();
    return on(start(1, Raft.Bootstrap.FOUND, first), new Event.Received(2, introduction.message()));
  }

  private static void assertStops(List<Effect> effects, String reason) {
    assertThat(effects).noneMatch(Effect.Send.class::isInstance);
    assertThat(effects.getLast())
        .isInstanceOfSatisfying(
            Effect.Fatal.class, fatal -> assertThat(fatal.cause()).hasMessageContaining(reason));
  }

  @Test
  void initialMembersWithTheSameBackupContinue() {
    assertThat(introduce(MONDAY, MONDAY)).isNotEmpty().allMatch(Effect.Send.class::isInstance);
  }

  @ParameterizedTest
  @CsvSource({"101, 3, 5000", "99, 3, 5000", "100, 4, 5000", "100, 3, 5001"})
  void anInitialMemberStopsWhenItHearsOfAnotherBackup(long index, long term, long time) {
    assertStops(
        introduce(MONDAY, backup(index, term, time)), "node 2 was restored from another backup");
  }

  @Test
  void restoredAndEmptyInitialMembersDoNotMix() {
    assertStops(introduce(MONDAY, RecoveredLog.EMPTY), "node 2 has an empty directory");
    assertStops(introduce(RecoveredLog.EMPTY, MONDAY), "node 2 was restored from a backup");
  }

  @Test
  @DisplayName("L5: a later backup does not acknowledge entries that only seem to be part of it")
  void aFollowerStopsAtAnEntryThatItsSnapshotCannotContain() {
    Entry later = new Entry(51, 9, 0, Entry.Kind.COMMAND, new byte[1]);

    assertStops(replicate(new Position(50, 3), List.of(later)), "with an empty directory");
    assertStops(replicate(later.position(), List.of()), "with an empty directory");
  }

  @Test
  void aFollowerAcknowledgesOldEntriesThatItsSnapshotContains() {
    Entry old = new Entry(51, 3, 0, Entry.Kind.COMMAND, new byte[1]);

    assertThat(replicate(new Position(50, 2), List.of(old)))
        .noneMatch(Effect.Fatal.class::isInstance);
  }

  private static List<Effect> replicate(Position previous, List<Entry> entries) {
    Message request = new Message.Replicate(9, 1, previous, entries, 0, 0);
    return on(start(1, Raft.Bootstrap.DONE, MONDAY), new Event.Received(2, request));
  }
}
