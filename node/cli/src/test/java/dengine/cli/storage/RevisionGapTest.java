package dengine.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import org.junit.jupiter.api.Test;

/// The first revision of a new cluster.
final class RevisionGapTest {
  private static final Instant NOW = Instant.parse("2027-01-31T12:00:00Z");
  private static final long MICROS = NOW.getEpochSecond() * 1_000_000;

  private final RevisionGap gap = new RevisionGap();

  private long first(long revision, Instant now) {
    return revision + gap.after(revision, now);
  }

  @Test
  void revisionsContinueFromTheClock() {
    assertThat(first(42, NOW)).isEqualTo(MICROS);
  }

  @Test
  void aBumpIsAMinimum() {
    gap.revisions = 2_000_000_000_000L;

    assertThat(first(42, NOW)).isEqualTo(MICROS);
    assertThat(first(MICROS - 5, NOW)).isEqualTo(MICROS - 5 + gap.revisions);
    assertThat(first(MICROS + 5, NOW)).isEqualTo(MICROS + 5 + gap.revisions);
  }

  @Test
  void aBumpOfZeroNeedsNoClock() {
    gap.revisions = 0L;

    assertThat(first(42, Instant.EPOCH)).isEqualTo(42);
  }

  @Test
  void aClockThatIsUnsetOrBehindTheBackupIsRejected() {
    assertThatThrownBy(() -> first(42, Instant.EPOCH.plusSeconds(60)))
        .hasMessageContaining("set the clock");
    assertThatThrownBy(() -> first(MICROS, NOW))
        .hasMessageContainingAll("Correct the clock", "--bump-revision");
  }
}
