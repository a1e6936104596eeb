package dengine.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CodecTest {
  enum Size {
    SMALL
  }

  sealed interface Order {}

  record Buy(String item, long count, Size size) implements Order {}

  record Nothing() implements Order {}

  record Several(Order first, List<Order> rest, Map<String, Integer> notes) implements Order {}

  private static final Codec<Order> JSON = Codec.json(Order.class);

  private static Order decode(String json) throws IOException {
    return JSON.decode(json.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void nestedVariantsSurviveTheRoundTrip() throws IOException {
    Buy buy = new Buy("<Grüße \"😀\">\n", Long.MAX_VALUE, Size.SMALL);
    Order order = new Several(buy, List.of(new Nothing(), buy), Map.of("a", 1));

    assertThat(JSON.decode(JSON.encode(order))).isEqualTo(order);
  }

  @Test
  void theFormatIsFixedBecauseItStaysInLogs() throws IOException {
    assertThat(JSON.encode(new Buy("tea", 2, null)))
        .asString(StandardCharsets.UTF_8)
        .isEqualTo("{\"Buy\":{\"item\":\"tea\",\"count\":2,\"size\":null}}");
  }

  @Test
  void aComponentThatOldCommandsLackIsNullOrZero() throws IOException {
    assertThat(decode("{'Buy':{'item':'tea'}}")).isEqualTo(new Buy("tea", 0, null));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'Unknown':{}}",
        "{'Buy':{'Unknown':1}}",
        "{'Buy':{'size':'Unknown'}}",
        "{'Several':{'rest':[{'Nothing':{'Unknown':1}}]}}"
      })
  void whatOnlyANewerReleaseKnowsIsAnError(String json) {
    assertThatThrownBy(() -> decode(json)).hasMessageMatching(".*(Unknown|size).*");
  }

  @Test
  void textThatUtf8CannotHoldIsRejectedRatherThanAltered() {
    assertThatThrownBy(() -> Codec.string().encode("\ud800")).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> JSON.encode(new Buy("\ud800", 1, null)))
        .isInstanceOf(IOException.class);
  }
}
