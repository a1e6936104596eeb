package dengine.embedded.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class LostFilesTest {
  private final LostFiles backups = new LostFiles(1);
  private Instant now = Instant.parse("2027-01-31T12:00:00Z");

  @Test
  void aLossIsReportedForADayEvenAfterNewBackups() {
    see(1, 2);
    assertThat(see(2)).containsExactly(Path.of("1"));

    now = now.plus(Duration.ofHours(24));
    assertThat(see(2, 3)).isEmpty();
    assertThat(notice()).startsWith("backups were found deleted or moved at 2027-01-31T12:00:00Z");

    now = now.plusSeconds(1);
    assertThat(notice()).isEmpty();
  }

  @Test
  void theNoticeEndsWhenAllFilesHaveReturned() {
    see(1, 2);
    see();

    see(2);
    assertThat(notice()).isNotEmpty();

    see(1, 2);
    assertThat(notice()).isEmpty();
  }

  @Test
  void neitherRetentionNorAVolumeThatIsMountedIsALoss() {
    see(5, 6);
    backups.excuseDeletions();
    see(6, 7);
    see(1, 2);

    assertThat(notice()).isEmpty();
  }

  private List<Path> see(Integer... seconds) {
    return backups.compareWith(
        Stream.of(seconds)
            .collect(Collectors.toMap(it -> Path.of(it.toString()), Instant::ofEpochSecond)),
        now);
  }

  private String notice() {
    return LostFiles.notice(backups, new LostFiles(1), now);
  }
}
