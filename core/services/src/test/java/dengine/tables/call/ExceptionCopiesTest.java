package dengine.tables.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import com.google.gson.JsonParseException;
import com.google.gson.JsonSyntaxException;
import com.google.gson.stream.JsonReader;
import dengine.api.InvalidRequestException;
import dengine.api.service.CommandRejectedException;
import dengine.json.Json;
import dengine.machine.Cell;
import dengine.machine.Codec;
import dengine.machine.Service;
import dengine.machine.log.FailureLog;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.math.BigDecimal;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.text.ParseException;
import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Currency;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ParameterResolutionException;

@SuppressWarnings("serial")
final class ExceptionCopiesTest {
  private static final AtomicBoolean BYSTANDER_HAS_RUN = new AtomicBoolean();
  private static final Service<State, Void> SERVICE = Service.transactional("s", State.class);

  record State(Cell<Long> total) {}

  record Item(long id, List<String> tags) implements Serializable {}

  static final class Gadget implements Serializable {
    private void readObject(ObjectInputStream unused) {
      BYSTANDER_HAS_RUN.set(true);
    }
  }

  static final class HoldingException extends IllegalStateException {
    final Object value;

    HoldingException(Object value) {
      super("holding", new ArithmeticException("cause"));
      this.value = value;
    }
  }

  static final class Bystander {
    static {
      BYSTANDER_HAS_RUN.set(true);
    }
  }

  static final class OutOfStockException extends IllegalStateException {
    final Item item;
    final int left;

    OutOfStockException(Item item, int left) {
      super("out of stock");
      this.item = item;
      this.left = left;
    }

    @Override
    public String getMessage() {
      return super.getMessage() + ": " + left + " of " + item;
    }
  }

  static final class NotFoundException extends RuntimeException {
    final Class<?> entity = Item.class;
    final Object id;

    NotFoundException(Object id) {
      this.id = id;
    }

    @Override
    public String getMessage() {
      return "no " + entity + " " + id + " of " + id.getClass();
    }
  }

  static final class BusyException extends IllegalStateException {
    final Thread owner = Thread.currentThread();

    @Override
    public String getMessage() {
      return owner.getName();
    }
  }

  private static Throwable copy(Service<?, ?> leader, Service<?, ?> follower, Throwable thrown) {
    return new ServiceTypes<>(follower.parts())
        .exceptions.decode(new ServiceTypes<>(leader.parts()).exceptions.encode(thrown));
  }

  private static List<String> chain(Throwable first) {
    return Stream.iterate(first, Objects::nonNull, Throwable::getCause)
        .map(it -> it + " at " + it.getStackTrace()[0].getLineNumber())
        .toList();
  }

  @Test
  void aCopyHasTheClassesMessagesFieldsAndOriginOfTheOriginal() {
    for (Throwable thrown :
        List.of(
            new OutOfStockException(new Item(7, List.of("tea")), 2),
            new UncheckedIOException(new IOException("half a pair: \ud83d")),
            new AssertionError(),
            new NotFoundException(7L),
            new NotFoundException(new UUID(1, 2)),
            new StackOverflowError(),
            new ParseException("no date", 7),
            new InvocationTargetException(new IOException("in a field of its own")),
            new CommandRejectedException("sold out", "sold_out", Map.of("item", "tea")),
            new InvalidRequestException("empty key"),
            catchThrowable(() -> System.getProperty("no such property").length()),
            new DateTimeParseException(
                "no such day", "2027-02-30", 8, new DateTimeException("30")))) {
      assertThat(chain(copy(SERVICE, SERVICE, thrown))).isEqualTo(chain(thrown));
    }
  }

  @Test
  void onlyTheReceiversOwnDeclarationPermitsAnExceptionOfALibrary() {
    var declaring = SERVICE.exception(JsonParseException.class);
    var thrown = new JsonSyntaxException("bad");

    assertThat(copy(declaring, declaring, thrown))
        .isInstanceOf(JsonSyntaxException.class)
        .hasMessage("bad");
    assertThat(copy(declaring, SERVICE, thrown))
        .isExactlyInstanceOf(RuntimeException.class)
        .hasMessage(thrown.toString());
  }

  @Test
  void theApplicationsOwnExceptionsShareTheJarAndTheStartOfThePackageWithItsState() {
    assertThat(new ExceptionClasses(JsonReader.class, List.of()).permits(JsonParseException.class))
        .isTrue();
    var ofJupiter = new ExceptionClasses(Test.class, List.of());
    assertThat(ofJupiter.permits(ParameterResolutionException.class)).isTrue();
    assertThat(ofJupiter.permits(ParameterResolutionException.class.getSuperclass())).isFalse();
  }

  @Test
  void aNameInAMessageRunsNoCode() {
    var copies = new ServiceTypes<>(SERVICE.parts()).exceptions;
    String json = new String(copies.encode(new ArithmeticException()), StandardCharsets.UTF_8);
    for (String name : List.of(Bystander.class.getName(), "java.lang.Thread", "no.Such", "[I")) {
      byte[] changed =
          json.replace(ArithmeticException.class.getName(), name).getBytes(StandardCharsets.UTF_8);
      assertThat(copies.decode(changed))
          .isExactlyInstanceOf(RuntimeException.class)
          .hasMessage(name);
    }
    assertThat(BYSTANDER_HAS_RUN).isFalse();
    assertThat(copies.decode(new byte[] {'{'})).isNull();
  }

  @Test
  void aCodecCopiesWhatItsFieldsCannot() {
    var declaring =
        SERVICE.exception(
            BusyException.class, Codec.of(it -> new byte[0], bytes -> new BusyException()));

    assertThat(copy(SERVICE, SERVICE, new BusyException()))
        .isExactlyInstanceOf(IllegalStateException.class);
    assertThat(copy(declaring, declaring, new BusyException())).isInstanceOf(BusyException.class);
  }

  @Test
  void valuesInFieldsAreCopied() {
    for (Object value :
        List.of(
            new Item(7, new ArrayList<>(List.of("tea"))),
            new BigDecimal("1.50"),
            ZonedDateTime.parse("2027-01-09T12:00+01:00[Europe/Paris]"),
            URI.create("urn:tea"),
            Locale.FRANCE,
            Currency.getInstance("EUR"),
            new int[] {1, 2},
            EnumSet.of(DayOfWeek.MONDAY),
            Map.of("a", Set.of('b'), "c", Arrays.asList(1.5, null)),
            Collections.unmodifiableMap(new TreeMap<>(Map.of(1, new HashSet<>(Set.of(true))))),
            new LinkedHashMap<>(Map.of(TimeUnit.DAYS, Stream.of(1).toList())))) {
      assertThat(copy(SERVICE, SERVICE, new HoldingException(value)))
          .isInstanceOfSatisfying(
              HoldingException.class, it -> assertThat(it.value).isEqualTo(value));
    }
  }

  @Test
  void anyOtherFieldYieldsAStandInThatKeepsTheCause() {
    Object deep = "core";
    for (int level = 0; level < 25; level++) {
      deep = List.of(deep);
    }
    for (Object value :
        List.of(
            new Object(),
            new Gadget(),
            List.of(new Gadget()),
            new Gadget[] {new Gadget()},
            (Runnable & Serializable) () -> {},
            new JsonParseException("of a library"),
            deep,
            new byte[ExceptionClasses.MAX_BYTES])) {
      var thrown = new HoldingException(value);

      assertThat(copy(SERVICE, SERVICE, thrown))
          .isExactlyInstanceOf(IllegalStateException.class)
          .hasMessage(thrown.toString())
          .hasCauseExactlyInstanceOf(ArithmeticException.class);
    }
    assertThat(BYSTANDER_HAS_RUN).isFalse();
  }

  @Test
  void aStreamCannotAllocateAHugeArray() throws IOException {
    byte[] stream = SerializedExceptions.write(new HoldingException(new long[] {-1}));
    String lengthAndElement = "00000001" + "ff".repeat(8);
    String hex = HexFormat.of().formatHex(stream);
    assertThat(hex).containsOnlyOnce(lengthAndElement);
    byte[] changed = HexFormat.of().parseHex(hex.replace(lengthAndElement, "7f".repeat(12)));
    var permitted = new ExceptionClasses(State.class, List.of());

    assertThatThrownBy(
            () ->
                SerializedExceptions.read(
                    changed, HoldingException.class.getName(), null, permitted))
        .isInstanceOf(InvalidClassException.class)
        .hasMessageContaining("REJECTED");
  }

  @Test
  void aCauseOrASuppressedExceptionThatCannotBeCopiedDoesNotAffectTheException() {
    var thrown = new NotFoundException(7L);
    thrown.initCause(new BusyException());
    thrown.addSuppressed(new BusyException());

    assertThat(copy(SERVICE, SERVICE, thrown))
        .isInstanceOf(NotFoundException.class)
        .hasNoSuppressedExceptions()
        .cause()
        .hasMessage(thrown.getCause().toString());
  }

  static final class LockedException extends IllegalStateException {
    final transient Thread owner = Thread.currentThread();

    @Override
    public String getMessage() {
      return "locked by " + (owner == null ? "nobody" : "a thread");
    }
  }

  static final class StuckException extends IllegalStateException {
    final transient Thread owner = Thread.currentThread();

    StuckException() {
      super("stuck");
    }
  }

  @Test
  void aLostFieldLosesNeitherTheNameOfTheClassNorTheMessage() {
    for (Throwable thrown : List.of(new LockedException(), new BusyException())) {
      assertThat(copy(SERVICE, SERVICE, thrown)).hasMessage(thrown.toString());
    }
    assertThat(copy(SERVICE, SERVICE, new StuckException()))
        .isInstanceOf(StuckException.class)
        .hasMessage("stuck");
  }

  @Test
  void theLeaderWarnsOnlyAboutWhatAFollowerWouldLose() {
    assertThat(warningsFor(new NotFoundException(7L))).isEmpty();
    assertThat(warningsFor(catchThrowable(() -> System.getProperty("none").length()))).isEmpty();
    assertThat(warningsFor(new JsonSyntaxException("bad")))
        .singleElement(STRING)
        .contains("JsonSyntaxException; pass the class to");
    assertThat(warningsFor(new HoldingException(new Gadget())))
        .singleElement(STRING)
        .contains("HoldingException; pass the class and a Codec");
    assertThat(warningsFor(new StuckException()))
        .singleElement(STRING)
        .contains("StuckException.owner; pass the class and a Codec");
  }

  private static List<String> warningsFor(Throwable thrown) {
    List<String> lines = new CopyOnWriteArrayList<>();
    Logger logger = Logger.getLogger(FailureLog.class.getName());
    logger.setFilter(line -> !lines.add(line.getMessage()));
    try {
      assertThat(new ServiceTypes<>(SERVICE.parts()).exceptions.encode(thrown)).isNotNull();
    } finally {
      logger.setFilter(null);
    }
    return lines.stream().filter(line -> line.contains("event=cause-not-copied")).toList();
  }

  /// What release 0.8.0 sends and accepts.
  record Chain(List<OldLink> links) {}

  record OldLink(List<String> classes, String message, Map<String, byte[]> fields) {}

  @Test
  void inARollingUpgradeNeitherReleaseAcceptsTheOtherOnesCopy() throws IOException {
    var copies = new ServiceTypes<>(SERVICE.parts()).exceptions;
    Json<Chain> released = Json.variants(Chain.class);
    var link = new OldLink(List.of(RuntimeException.class.getName()), "bug", Map.of());

    assertThat(copies.decode(released.encode(new Chain(List.of(link))))).isNull();
    assertThatThrownBy(() -> released.decodeResponse(copies.encode(new RuntimeException("bug"))))
        .isInstanceOf(IOException.class);
  }

  @Test
  void aCycleOfCausesEnds() {
    var first = new IllegalStateException("first");
    first.initCause(new IllegalArgumentException("second", first));

    assertThat(chain(copy(SERVICE, SERVICE, first))).hasSize(16);
  }

  @Test
  void anErrorWhileCopyingOnlyLosesTheCause() {
    Codec<BusyException> broken =
        Codec.of(
            it -> {
              throw new NoClassDefFoundError();
            },
            bytes -> {
              throw new ExceptionInInitializerError();
            });
    Codec<BusyException> working = Codec.of(it -> new byte[0], bytes -> new BusyException());
    var failing = SERVICE.exception(BusyException.class, broken);

    assertThat(new ServiceTypes<>(failing.parts()).exceptions.encode(new BusyException())).isNull();
    assertThat(copy(SERVICE.exception(BusyException.class, working), failing, new BusyException()))
        .isNull();
  }
}
