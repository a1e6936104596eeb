package dengine.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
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
    Order order =
        new Several(buy, List.of(new Nothing(), buy), Collections.singletonMap("a", null));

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

  @Test
  void aNewComponentThatIsNullDoesNotStopAnOldRelease() throws IOException {
    assertThat(decode("{'Nothing':{'note':null}}")).isEqualTo(new Nothing());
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
    assertThatThrownBy(() -> decode(json)).hasMessageMatching("(?i).*unknown.*");
  }

  @Test
  void textThatUtf8CannotHoldIsRejectedRatherThanAltered() {
    assertThatThrownBy(() -> Codec.string().encode("\ud800")).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> JSON.encode(new Buy("\ud800", 1, null)))
        .isInstanceOf(IOException.class);
  }

  record Values(
      UUID id,
      BigDecimal price,
      Instant at,
      Duration ttl,
      LocalDate day,
      Set<Order> orders,
      Map<Size, Double> weights,
      char letter) {}

  @Test
  void everySupportedTypeSurvivesTheRoundTrip() throws IOException {
    Values values =
        new Values(
            new UUID(1, 2),
            new BigDecimal("1.50"),
            Instant.ofEpochSecond(1, 2),
            Duration.ofNanos(3),
            LocalDate.of(2026, 2, 28),
            Set.of(new Nothing(), new Buy("tea", 1, Size.SMALL)),
            Map.of(Size.SMALL, 0.1),
            'x');
    Codec<Values> codec = Codec.json(Values.class);

    assertThat(codec.decode(codec.encode(values))).isEqualTo(values);
  }

  record Keyed(
      Map<Long, Map<Character, Map<Boolean, Map<Double, String>>>> primitives,
      Map<UUID, Map<BigDecimal, Map<BigInteger, String>>> numbers,
      Map<Instant, Map<Duration, Map<LocalDate, String>>> times) {}

  @Test
  void everySingleValueCanBeTheKeyOfAMap() throws IOException {
    Keyed keyed =
        new Keyed(
            Map.of(Long.MAX_VALUE, Map.of('x', Map.of(true, Map.of(0.1, "a")))),
            Map.of(new UUID(1, 2), Map.of(new BigDecimal("1.50"), Map.of(BigInteger.TEN, "b"))),
            Map.of(Instant.EPOCH, Map.of(Duration.ofNanos(3), Map.of(LocalDate.EPOCH, "c"))));
    Codec<Keyed> codec = Codec.json(Keyed.class);

    assertThat(codec.decode(codec.encode(keyed))).isEqualTo(keyed);
  }

  @Test
  void aSingleRecordCanBecomeOneOfSeveral() throws IOException {
    Buy buy = new Buy("tea", 1, Size.SMALL);

    assertThat(JSON.decode(Codec.json(Buy.class).encode(buy))).isEqualTo(buy);
  }

  record Dated(List<Date> when) {}

  record Untyped(Map<String, Object> anything) {}

  record ByRecord(Map<Buy, String> notes) {}

  record ByVariant(List<Map<Order, String>> notes) {}

  record ByList(Map<List<String>, String> notes) {}

  record Maybe(Optional<String> note, LocalTime time) {}

  record Extended(ByRecord byRecord, ByVariant byVariant, ByList byList, Maybe maybe) {}

  @Test
  void optionalsTimesAndCompositeKeysSurviveTheRoundTrip() throws IOException {
    Extended value =
        new Extended(
            new ByRecord(Map.of(new Buy("tea", 1, Size.SMALL), "a")),
            new ByVariant(List.of(Map.of(new Nothing(), "b"))),
            new ByList(Map.of(List.of("x", "y"), "c")),
            new Maybe(Optional.of("d"), LocalTime.NOON));
    Codec<Extended> codec = Codec.json(Extended.class);

    assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
  }

  record Blob(byte[] content) {}

  @Test
  void bytesAreWrittenAsOlderNodesReadThem() throws IOException {
    assertThat(Codec.json(Blob.class).encode(new Blob(new byte[] {1, -2})))
        .asString(StandardCharsets.UTF_8)
        .isEqualTo("{\"Blob\":{\"content\":[1,-2]}}");
  }

  @Test
  void aNullKeyIsRejectedRatherThanTurnedIntoText() {
    Order order = new Several(new Nothing(), List.of(), Collections.singletonMap(null, 1));

    assertThatThrownBy(() -> JSON.encode(order))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("Several.notes: the map has a null key");
  }

  @Test
  void unsupportedTypesAreRejectedAtOnceAndByName() {
    Map.of(
            Dated.class, "Dated.when: .* java.util.Date;.*",
            Untyped.class, "Untyped.anything: .* java.lang.Object;.*",
            String.class, ".* not java.lang.String")
        .forEach(
            (type, message) ->
                assertThatThrownBy(() -> Codec.json(type)).hasMessageMatching(message));
  }
}
