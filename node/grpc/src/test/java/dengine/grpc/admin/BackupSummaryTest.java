package dengine.grpc.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class BackupSummaryTest {

  @Test
  void aBackupThatHangsIsReportedAsOverdue() {
    assertThat(problem(24, Optional.of("a.snap"), 24)).isEmpty();
    assertThat(problem(24, Optional.of("a.snap"), 27)).contains("3 h overdue");
    assertThat(problem(24, Optional.empty(), 1)).contains("60 min overdue");
    assertThat(problem(0, Optional.empty(), 1)).isEmpty();
  }

  private static String problem(int intervalHours, Optional<String> file, int ageHours) {
    return new BackupSummary(
            Duration.ofHours(intervalHours), file, Duration.ofHours(ageHours), Optional.empty())
        .problem()
        .orElse("");
  }
}
