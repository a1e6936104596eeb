package dengine.chaos.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LogChecksTest {

  private static final String LINE =
      Stream.of(Resource.values())
          .map(resource -> " " + resource.label() + "=1")
          .collect(Collectors.joining());

  /// The least that passes with ten leader changes and 120 footprints.
  private final Map<String, Integer> counts =
      new HashMap<>(
          Map.of(
              "snapshot-taken",
              5,
              "certificates-renewed",
              5,
              "snapshot-fetched",
              1,
              SoakNode.FOOTPRINT,
              108));

  private List<String> failures() throws IOException {
    LogChecks.Logs logs = (_, event) -> Collections.nCopies(counts.get(event), LINE);
    return new LogChecks(logs, 10, 120, _ -> {}).failures();
  }

  @Test
  void aRunWithEnoughWorkAndNoGrowthPasses() throws IOException {
    assertThat(failures()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "snapshot-taken, logged snapshot-taken only 4 times",
    "certificates-renewed, logged certificates-renewed only 4 times",
    "snapshot-fetched, never needed a snapshot",
    SoakNode.FOOTPRINT + ", reported only 107 footprints"
  })
  void aRunWithTooFewEventsFails(String event, String failure) throws IOException {
    counts.merge(event, -1, Integer::sum);

    assertThat(failures()).isNotEmpty().allMatch(found -> found.endsWith(failure));
  }
}
