package dengine.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.annotations.SerializedName;
import com.google.gson.reflect.TypeToken;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonTest {
  enum Size {
    SMALL {
      @Override
      public String toString() {
        return "s";
      }
    },
    @SerializedName("xl")
    LARGE
  }

  sealed interface Order {}

  sealed interface Special extends Order {}

  record Rush(int level) implements Special {}

  record Buy(String item, long count, Optional<Size> size) implements Order {
    Buy {
      if (count < 0) {
        throw new IllegalArgumentException("count is negative");
      }
    }
  }

  record Wrap(Order inner) implements Order {}

  record Misc(byte[] bytes, double ratio, BigDecimal price, Map<Size, String> notes)
      implements Order {}

  private static final Json<Order> JSON = Json.variants(Order.class);
  private static final Json<Order> RELEASED = Json.variantsAsReleased(Order.class);

  private static byte[] utf8(String json) {
    return json.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void theReleasedFormatIsWrittenAndRead() throws IOException {
    Order misc =
        new Misc(new byte[] {1, -2}, 0.1, new BigDecimal("1.50"), Map.of(Size.LARGE, "\n"));
    byte[] released =
        utf8("{'Misc':{'bytes':[1,-2],'ratio':0.1,'price':1.50,'notes':{'xl':'\\n'}}}");

    assertThat(RELEASED.encode(misc)).isEqualTo(released);
    assertThat(JSON.decode(released)).usingRecursiveComparison().isEqualTo(misc);
    assertThat(JSON.encode(misc)).asString(StandardCharsets.UTF_8).contains("\"Af4=\"");
    assertThat(RELEASED.encode(new Rush(1))).isEqualTo(utf8("{'Special':{'Rush':{'level':1}}}"));
  }

  @Test
  void keysThatTheReleaseWroteWithToStringOrTwiceStayReadable() throws IOException {
    Misc misc = (Misc) RELEASED.decode(utf8("{'Misc':{'notes':{'s':'a','s':'b','LARGE':null}}}"));

    assertThat(misc.notes()).containsEntry(Size.SMALL, "b").containsEntry(Size.LARGE, null);
  }

  @Test
  void nanIsRejectedOnlyWhereTheReleaseCouldNotReadIt() throws IOException {
    Order misc = new Misc(new byte[0], Double.NaN, BigDecimal.ONE, Map.of());

    assertThat(((Misc) JSON.decode(JSON.encode(misc))).ratio()).isNaN();
    assertThatThrownBy(() -> RELEASED.encode(misc)).hasMessageContaining("Misc.ratio: ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "0", "0.0", "false", "''", "[]", "{ }"})
  void anUnknownFieldWithADefaultValueIsIgnored(String value) throws IOException {
    assertThat(JSON.decode(utf8("{'Buy':{'extra':" + value + ",'count':'7'}}")))
        .isEqualTo(new Buy(null, 7, Optional.empty()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                                | expected '{' at character 1, but found the end
          null                              | expected '{'
          {}                                | one of the fields [Buy, Misc, Special, Wrap]
          {'Sell':{}}                       | "Sell" is not one of [Buy, Misc, Special, Wrap]
          {'Buy':null}                      | expected '{'
          {'Buy':{}} x                      | expected the end of the JSON
          {'Buy':{},'Wrap':{}}              | only field is Buy
          {Buy:{}}                          | expected a string
          {'Buy':{'count':1,}}              | expected a string
          {'Buy':{'count':01}}              | not a JSON number
          {'Buy':{'count':1.5}}             | Buy.count: expected an integer
          {'Buy':{'count':1e999999999}}     | Buy.count: expected an integer
          {'Buy':{'count':null}}            | but found null
          {'Buy':{'count':1,'count':1}}     | appears twice
          {'Buy':{'count':-1}}              | count is negative
          {'Buy':{'item':5}}                | Buy.item: expected a string
          {'Buy':{'item':'\\x'}}            | escape sequence
          {'Buy':{'item':'a                 | the rest of the string
          {'Buy':{'size':'HUGE'}}           | one of [SMALL, xl]
          {'Buy':{'extra':[0]}}             | unknown field "extra"; Buy has [item, count, size]
          {'Misc':{'price':1e999999999}}    | scale
          {'Misc':{'ratio':1e999}}          | too large
          {'Misc':{'ratio':NaN}}            | expected a double
          {'Misc':{'bytes':'?'}}            | not Base64
          {'Misc':{'notes':{'s':'','s':''}}} | this key twice
          """)
  void badInputGetsAClearError(String json, String message) {
    assertThatThrownBy(() -> JSON.decode(utf8(json)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(message);
  }

  @Test
  void depthNumbersAndEncodingAreChecked() {
    assertThatThrownBy(() -> JSON.decode(utf8("{'Wrap':{'inner':".repeat(100_000))))
        .hasMessageContaining("more than 255 levels");
    assertThatThrownBy(() -> JSON.decode(utf8("{'Misc':{'price':" + "9".repeat(10_001) + "}}")))
        .hasMessageContaining("the limit is 10000");
    assertThatThrownBy(() -> JSON.decode(new byte[] {'"', -1, '"'})).hasMessageContaining("UTF-8");
  }

  record Renamed(@SerializedName(value = "b", alternate = "a") int value, Size size) {}

  @Test
  void aRenamedComponentIsAlsoReadByItsAlternateName() throws IOException {
    Json<Renamed> json = Json.variants(Renamed.class);
    Renamed renamed = new Renamed(1, Size.SMALL);

    assertThat(json.encode(renamed)).isEqualTo(utf8("{'Renamed':{'b':1,'size':'SMALL'}}"));
    assertThat(json.decode(utf8("{'Renamed':{'a':1,'size':'SMALL'}}"))).isEqualTo(renamed);
    assertThatThrownBy(() -> json.decode(utf8("{'Renamed':{'a':1,'b':1}}")))
        .hasMessageContaining("appears twice");
  }

  @Test
  void numbersThatGsonsReaderRejectsSurviveTheRoundTrip() throws IOException {
    Json<@Nullable Object> json = Json.value(BigDecimal.class);
    for (String number : List.of("184467440737095516160", "7".repeat(2000))) {
      assertThat(json.decode(json.encode(new BigDecimal(number)))).hasToString(number);
    }
  }

  record Point(int x, int y) {}

  @Test
  void keysThatWouldTakeQuadraticTimeAreRejected() throws IOException {
    List<List<Integer>> colliding =
        IntStream.range(0, 1001).mapToObj(i -> List.of(i, -31 * i)).toList();
    byte[] bytes = Json.value(new TypeToken<List<List<Integer>>>() {}.getType()).encode(colliding);

    assertThatThrownBy(
            () -> Json.value(new TypeToken<Set<List<Integer>>>() {}.getType()).decode(bytes))
        .hasMessageContaining("the same hash code");
  }

  @Test
  void aListOfRecordsKnowsOnlyThose() throws IOException {
    Json<Object> json = Json.variantsOf(List.of(Point.class, Rush.class));

    assertThat(json.decode(utf8("{'Rush':{'level':2}}"))).isEqualTo(new Rush(2));
    assertThatThrownBy(() -> json.encode("text"))
        .isInstanceOf(IOException.class)
        .hasMessage("java.lang.String is not one of [Point, Rush]");
    assertThatThrownBy(() -> Json.variantsOf(List.of()).decode(utf8("{'Rush':{}}")))
        .hasMessage("\"Rush\" is not one of []");
  }

  interface Command<R> {}

  interface Listing<E> extends Command<List<E>> {}

  record Points() implements Listing<Point> {}

  record Open<R>() implements Command<R> {}

  @SuppressWarnings("rawtypes")
  record Raw() implements Command {}

  @Test
  void theResultTypeIsFoundThroughGenericInterfaces() throws IOException {
    Json<@Nullable Object> json = Json.value(Json.typeArgument(Points.class, Command.class));

    assertThat(json.decode(utf8("[{'x':1,'y':2}]"))).isEqualTo(List.of(new Point(1, 2)));
    for (Class<?> type : List.of(Open.class, Raw.class, Point.class)) {
      assertThatThrownBy(() -> Json.typeArgument(type, Command.class))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("concrete type argument");
    }
  }

  sealed interface Result<T> {}

  record Ok<T>(T value) implements Result<T> {}

  @Test
  void plainValuesNeedNoWrapper() throws IOException {
    Json<@Nullable Object> result = Json.value(new TypeToken<Result<Long>>() {}.getType());

    assertThat(Json.value(Long.class).encode(5L)).isEqualTo(utf8("5"));
    assertThat(Json.value(Void.class).encode(null)).isEqualTo(utf8("null"));
    assertThat(Json.value(Void.class).decode(utf8("null"))).isNull();
    assertThat(Json.value(OptionalInt.class).decode(utf8("null"))).isEqualTo(OptionalInt.empty());
    assertThat(result.decode(result.encode(new Ok<>(5L)))).isEqualTo(new Ok<>(5L));
    assertThatThrownBy(() -> Json.value(Long.class).encode("5")).isInstanceOf(IOException.class);
  }

  record Before(Set<String> set, List<String> list, Map<String, Integer> map) {}

  record After(
      int added,
      Optional<String> note,
      List<Long> more,
      Map<String, Integer> map,
      Set<String> set,
      List<String> list) {}

  @Test
  void theDigestIgnoresUnusedFieldsAndTheOrderOfSetsButNotOfLists() {
    Json<@Nullable Object> json = Json.value(Before.class);
    List<String> ab = List.of("a", "b");
    List<String> ba = List.of("b", "a");
    Set<String> set = new LinkedHashSet<>(ab);
    long digest = json.digest(new Before(set, ab, Map.of()));

    assertThat(json.digest(new Before(new LinkedHashSet<>(ba), ab, Map.of()))).isEqualTo(digest);
    assertThat(json.digest(new Before(set, ba, Map.of()))).isNotEqualTo(digest);
    assertThat(json.digest(new Before(set, ab, Map.of("", 0)))).isNotEqualTo(digest);
    assertThat(
            Json.value(After.class)
                .digest(new After(0, Optional.empty(), List.of(), null, set, ab)))
        .isEqualTo(digest);
    assertThat(digest).as("releases compare digests").isEqualTo(124632707529963491L);
  }

  record Times(
      Instant instant,
      Duration duration,
      Period period,
      LocalDate date,
      LocalTime time,
      LocalDateTime dateTime,
      OffsetTime offsetTime,
      OffsetDateTime offsetDateTime,
      ZonedDateTime zoned,
      Year year,
      YearMonth yearMonth,
      MonthDay monthDay,
      DayOfWeek day,
      ZoneId zone,
      ZoneOffset offset) {}

  record Sample(
      Times times,
      String text,
      char letter,
      float single,
      OptionalDouble real,
      OptionalLong whole,
      BigDecimal price,
      Map<Point, Set<Order>> orders,
      Map<String, Optional<UUID>> ids) {}

  @Test
  void randomValuesAndTheirDigestsSurviveTheRoundTrip() throws IOException {
    Json<Sample> json = Json.variants(Sample.class);
    for (long seed = 0; seed < 300; seed++) {
      Sample sample = sample(new Random(seed));

      Sample decoded = json.decode(json.encode(sample));

      assertThat(decoded).as("seed %d", seed).isEqualTo(sample);
      assertThat(json.digest(decoded)).as("seed %d", seed).isEqualTo(json.digest(sample));
    }
  }

  private static Sample sample(Random random) {
    Map<Point, Set<Order>> orders = new HashMap<>();
    Map<String, Optional<UUID>> ids = new HashMap<>();
    for (int i = random.nextInt(5); i > 0; i--) {
      Order buy = new Buy(text(random), random.nextInt(9), Optional.of(Size.SMALL));
      orders.put(new Point(random.nextInt(), i), Set.of(buy, new Wrap(buy), new Rush(i)));
      ids.put(
          text(random),
          random.nextBoolean() ? Optional.empty() : Optional.of(new UUID(random.nextLong(), i)));
    }
    return new Sample(
        times(random),
        text(random),
        (char) random.nextInt(),
        Float.intBitsToFloat(random.nextInt()),
        OptionalDouble.of(Double.longBitsToDouble(random.nextLong())),
        random.nextBoolean() ? OptionalLong.empty() : OptionalLong.of(random.nextLong()),
        BigDecimal.valueOf(random.nextLong(), random.nextInt(-50, 50)),
        orders,
        ids);
  }

  private static Times times(Random random) {
    ZonedDateTime at =
        Instant.ofEpochSecond(random.nextLong() >> 23, random.nextInt(1_000_000_000))
            .atZone(ZoneId.of("Europe/Paris"));
    return new Times(
        at.toInstant(),
        Duration.ofNanos(random.nextLong()),
        Period.of(random.nextInt(), random.nextInt(), random.nextInt()),
        at.toLocalDate(),
        at.toLocalTime(),
        at.toLocalDateTime(),
        at.toOffsetDateTime().toOffsetTime(),
        at.toOffsetDateTime(),
        at,
        Year.from(at),
        YearMonth.from(at),
        MonthDay.from(at),
        at.getDayOfWeek(),
        at.getZone(),
        at.getOffset());
  }

  private static String text(Random random) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(20); i > 0; i--) {
      text.append((char) random.nextInt(random.nextBoolean() ? 128 : 65_536));
    }
    return text.toString();
  }
}
