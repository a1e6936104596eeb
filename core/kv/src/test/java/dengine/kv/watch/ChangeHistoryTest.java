package dengine.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.CompactedException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ChangeHistoryTest {

  private static final long MUCH = 1 << 30;
  private static final byte[] KEY = "k".getBytes(StandardCharsets.UTF_8);

  private static void put(ChangeHistory history, long revision, int bytes) {
    history.begin(revision);
    history.put(revision, KEY, 0, KEY.length, new byte[bytes], 0, bytes, null);
    history.published(revision);
  }

  private static long oldest(ChangeHistory history, long asked) {
    try {
      history.find(asked, false);
      return 0;
    } catch (CompactedException gone) {
      return gone.oldestRevision();
    }
  }

  @Test
  void theOldestChangesAreDroppedWhenThereAreTooMany() {
    ChangeHistory history = new ChangeHistory(3, MUCH, 100);
    for (long revision = 110; revision < 160; revision += 10) {
      put(history, revision, 1);
    }

    assertThat(history.at(2)).isNull();
    assertThat(history.at(3)).extracting(RecordedChange::revision).isEqualTo(130L);
    assertThat(history.at(6)).isNull();
    assertThat(history.oldestRevision()).isEqualTo(121);
    assertThat(oldest(history, 120)).isEqualTo(121);
    // A watch may start between two changes: it misses nothing.
    assertThat(history.find(121, false)).isEqualTo(3);
    assertThat(history.find(150, false)).isEqualTo(5);
    assertThat(history.find(1000, false)).isEqualTo(6);
  }

  @Test
  void theOldestChangesAreDroppedWhenTheyAreTooLargeButNeverTheLast() {
    ChangeHistory history = new ChangeHistory(100, 1000, 0);
    put(history, 1, 300);
    put(history, 2, 300);
    assertThat(history.find(1, false)).isEqualTo(1);
    put(history, 3, 300);
    assertThat(oldest(history, 1)).isEqualTo(2);

    put(history, 4, 5000);

    assertThat(history.at(3)).isNull();
    assertThat(history.at(4)).isNotNull();
    assertThat(history.head().bytes()).isGreaterThan(5000).isLessThan(5300);
  }

  @Test
  void aNewHistoryBeginsAfterTheStoresRevision() {
    ChangeHistory history = new ChangeHistory(3, MUCH, 100);

    assertThat(oldest(history, 100)).isEqualTo(101);
    assertThat(history.find(101, false)).isEqualTo(1);
  }

  @Test
  void noWatchStartsBeforeAReplacementOfTheState() {
    ChangeHistory history = new ChangeHistory(10, MUCH, 0);
    put(history, 1, 1);
    history.replaced(50);
    put(history, 51, 1);

    assertThat(oldest(history, 1)).isEqualTo(51);
    assertThat(oldest(history, 50)).isEqualTo(51);
    assertThat(history.find(51, false)).isEqualTo(3);
    // Watches that are behind still read up to the replacement.
    assertThat(history.at(1)).isNotNull();
    assertThat(history.at(2))
        .extracting(RecordedChange::kind)
        .isEqualTo(RecordedChange.Kind.REPLACEMENT);
  }

  @Test
  void previousValuesAreThereFromTheFirstBatchAfterTheyAreWanted() {
    ChangeHistory history = new ChangeHistory(10, MUCH, 0);
    put(history, 1, 1);
    assertThatThrownBy(() -> history.find(1, true)).isInstanceOf(CompactedException.class);
    assertThat(history.find(2, true)).isEqualTo(2);
    history.begin(2);
    history.wantPrevious();
    assertThat(history.wantsPrevious()).isFalse();
    history.published(2);
    put(history, 3, 1);
    put(history, 4, 1);

    assertThat(history.wantsPrevious()).isTrue();
    assertThatThrownBy(() -> history.find(2, true))
        .isInstanceOfSatisfying(
            CompactedException.class, gone -> assertThat(gone.oldestRevision()).isEqualTo(3))
        .hasMessageStartingWith("from revision = 2 with previous values, permitted: >= 3; ");
    // History begins at 1: before that, the history is missing, not the previous values.
    assertThatThrownBy(() -> history.find(0, true)).hasMessageContaining("history of what came");
    assertThat(history.find(4, true)).isEqualTo(3);
  }

  @Test
  void previousValuesStayAvailableForALengthOfTheHistoryAfterTheLastWatch() {
    ChangeHistory history = new ChangeHistory(10, MUCH, 0);
    history.wantPrevious();
    put(history, 1, 1);
    history.wantPreviousNoMore();
    for (int revision = 2; revision <= 10; revision++) {
      put(history, revision, 1);
    }

    assertThat(history.find(2, true)).isEqualTo(2);
    put(history, 11, 1);
    put(history, 12, 1);
    assertThat(history.wantsPrevious()).as("no watch wants them any more").isFalse();
    assertThatThrownBy(() -> history.find(11, true)).isInstanceOf(CompactedException.class);
  }

  @Test
  void aTaskBetweenBatchesWaitsForTheOneUnderWay() {
    ChangeHistory history = new ChangeHistory(10, MUCH, 0);
    List<String> ran = new ArrayList<>();
    history.betweenBatches(() -> ran.add("at once"));
    history.begin(1);
    history.betweenBatches(() -> ran.add("after " + history.head().revision()));
    assertThat(ran).containsExactly("at once");

    history.published(1);

    assertThat(ran).containsExactly("at once", "after 1");
  }

  /// The batch has begun without knowing of the second task's watch, and records no previous values
  /// for it.
  @Test
  void aTaskBetweenBatchesRunsNoOtherTaskDuringALaterBatch() {
    ChangeHistory history = new ChangeHistory(10, MUCH, 0);
    List<String> ran = new ArrayList<>();

    history.betweenBatches(
        () -> {
          history.begin(1);
          history.betweenBatches(() -> ran.add("after " + history.head().revision()));
        });
    assertThat(ran).isEmpty();
    history.published(1);

    assertThat(ran).containsExactly("after 1");
  }
}
