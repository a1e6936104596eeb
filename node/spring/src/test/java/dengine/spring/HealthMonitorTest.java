package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealthMonitorTest {

  /// In the checks, `+` is healthy, `-` is unhealthy and `!` throws.
  @ParameterizedTest
  @CsvSource({"+-+-+-, ++++++", "+--+-++, ++----+", "-++, --+", "+!!, ++-"})
  void theVerdictChangesOnlyAfterTwoChecksInARow(String checks, String expected) {
    var results = checks.chars().iterator();
    ApplicationHealth health =
        () ->
            switch (results.nextInt()) {
              case '+' -> List.of();
              case '-' -> List.of("db");
              default -> throw new IllegalStateException("injected");
            };
    StringBuilder verdicts = new StringBuilder();

    try (HealthMonitor monitor = new HealthMonitor(health, Duration.ofHours(1), () -> {})) {
      while (results.hasNext()) {
        monitor.check();
        verdicts.append(monitor.verdict() == InstanceStatus.UP ? '+' : '-');
      }
    }

    assertThat(verdicts).hasToString(expected);
  }
}
