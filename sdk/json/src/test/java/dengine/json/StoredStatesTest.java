package dengine.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Opens the JSON that releases 0.4.0 and 0.5.0 have written, which is the same for these states.
final class StoredStatesTest {

  private static <S> S read(Supplier<S> factory, String json) throws IOException {
    return new JsonState<>(factory).read(new ByteArrayInputStream(json.getBytes(UTF_8)));
  }

  private static <S> String write(Supplier<S> factory, S state) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new JsonState<>(factory).write(state, out);
    return out.toString(UTF_8);
  }

  record Open(String owner, boolean isGold) {}

  static class Entity {
    final Map<String, Long> stamps = new TreeMap<>();
  }

  /// All fields but `owner` are new.
  static final class Account extends Entity {
    static final AtomicInteger CREATED = new AtomicInteger();

    final String owner;
    final List<String> notes = new ArrayList<>(4);
    int limit = 5000;
    long credit = -10_000_000_000L;
    double rate = 1;
    boolean isOpen = true;
    char grade = 'b';
    Boolean isBoxed = true;
    String currency = "EUR";
    DayOfWeek payday = DayOfWeek.FRIDAY;
    BigDecimal fee = new BigDecimal("0.5");
    Duration notice = Duration.ofDays(3);
    Optional<String> note = Optional.empty();
    List<String> frozen = List.of("a", "b");
    final EnumSet<DayOfWeek> days = EnumSet.allOf(DayOfWeek.class);
    final long[] byMonth = new long[12];

    @Nullable String nickname;
    @Nullable List<String> tags;
    UUID id = UUID.randomUUID();
    int number = CREATED.incrementAndGet();
    String greeting = "Hello";
    int bonus;
    int level;

    Account(Open open) {
      owner = open.owner().strip();
      greeting = "Dear " + owner;
      level = 1;
      if (open.isGold()) {
        bonus = 100;
      }
    }

    Account(String owner, boolean isGold) {
      this(new Open(owner, isGold));
    }

    Account(Account other) {
      owner = other.owner;
      level = 2;
    }
  }

  static final class Bank {
    final List<Account> accounts = new ArrayList<>();
  }

  private static final String BANK = "{\"accounts\":[{\"owner\":\"ada\"},{\"owner\":\"bob\"}]}";

  @Test
  void aNewFieldGetsTheValueOfASimpleInitializer() throws IOException {
    List<Account> accounts = read(Bank::new, BANK).accounts;

    Account ada = accounts.get(0);
    assertThat(List.of(ada.limit, ada.credit, ada.rate, ada.isOpen, ada.grade, ada.isBoxed))
        .isEqualTo(List.of(5000, -10_000_000_000L, 1.0, true, 'b', true));
    assertThat(List.of(ada.currency, ada.payday, ada.fee, ada.notice, ada.note, ada.frozen))
        .hasToString("[EUR, FRIDAY, 0.5, PT72H, Optional.empty, [a, b]]");
    assertThat(ada.stamps).isInstanceOf(TreeMap.class);
    assertThat(ada.days).hasSize(7);
    assertThat(ada.byMonth).hasSize(12);
    assertThat(ada.notes).isEmpty();
    assertThat(ada.notes).isNotSameAs(accounts.get(1).notes);
  }

  @Test
  void anyOtherNewFieldIsEmptyIfNoConstructorMatchesTheStoredValues() throws IOException {
    int created = Account.CREATED.get();

    Account ada = read(Bank::new, BANK).accounts.get(0);

    assertThat(ada.owner).isEqualTo("ada");
    assertThat(new Object[] {ada.nickname, ada.tags, ada.id, ada.greeting}).containsOnlyNulls();
    assertThat(List.of(ada.number, ada.bonus, ada.level)).containsOnly(0);
    assertThat(Account.CREATED).hasValue(created);
  }

  /// All fields but `name` are new.
  static final class Plan {
    static final Duration TRIAL = Duration.ofDays(2);
    static final List<String> REGIONS = List.of("eu", "us");

    final String name;
    final Map<String, Long> limits = defaultLimits();
    final List<String> roles = new ArrayList<>(Arrays.asList("read", "write"));
    final int[] steps = {1, 5};
    final long[] byDay = new long[DayOfWeek.values().length];
    BigDecimal price = BigDecimal.TEN.setScale(2);
    int hours = (int) (TRIAL.toHours() * 2 - 1);
    double share = 1.0 / REGIONS.size();
    long createdAt = System.currentTimeMillis();
    long updatedAt = timestamp();

    Plan(Open open) {
      this.name = open.owner();
    }

    private static long timestamp() {
      return System.currentTimeMillis();
    }

    private static Map<String, Long> defaultLimits() {
      return new TreeMap<>(Map.of("seats", 3L));
    }
  }

  record Plans(List<Plan> all) {}

  @Test
  void aNewFieldGetsAComputedValueUnlessThatDiffersBetweenNodes() throws IOException {
    Plan plan = read(() -> new Plans(List.of()), "{\"all\":[{\"name\":\"free\"}]}").all.get(0);

    assertThat(Arrays.<Object>asList(plan.limits, plan.roles, plan.price, plan.hours, plan.share))
        .hasToString("[{seats=3}, [read, write], 10.00, 95, 0.5]");
    assertThat(plan.steps).containsExactly(1, 5);
    assertThat(plan.byDay).hasSize(7);
    assertThat(plan.createdAt).isZero();
    assertThat(plan.updatedAt).isZero();
  }

  static class Product {
    int stock = 5;
    int shelf = 6;
  }

  /// All fields but `name` are new, and constructors change most of them.
  static final class Offer extends Product {
    final String name;
    final List<String> history = new ArrayList<>();
    int byDay = 1;
    int byName = 2;
    int ifDelegating = 3;
    boolean isNumber;
    int afterSwitches;

    Offer(String name, DayOfWeek day) {
      this.name = name;
      stock = name.length();
      shelf = 7;
      history.add("created");
      try {
        var unused = Integer.parseInt(name);
        isNumber = true;
      } catch (NumberFormatException notANumber) {
        history.add("named");
      }
      switch (day.getValue()) {
        case 1, 2, 3, 4 -> byDay = 10;
        default -> {}
      }
      switch (name) {
        case "sale" -> byName = 20;
        default -> {}
      }
      afterSwitches = 4;
    }

    Offer(Open open) {
      this(open.owner(), DayOfWeek.MONDAY);
      ifDelegating += 30;
    }
  }

  static final class Catalog {
    final List<Offer> offers = new ArrayList<>();
  }

  @Test
  void aNewFieldThatAConstructorMayChangeIsEmptyAndReported() throws IOException {
    List<String> reported = new ArrayList<>();
    var listener =
        new JsonState.Listener() {
          @Override
          public void leftEmpty(String field) {
            reported.add(field.replace("Offer.", ""));
          }
        };
    byte[] stored = "{\"offers\":[{\"name\":\"sale\"}]}".getBytes(UTF_8);

    Catalog catalog =
        new JsonState<>(Catalog::new, listener).read(new ByteArrayInputStream(stored));

    assertThat(reported)
        .containsExactly("stock", "history", "byDay", "byName", "ifDelegating", "isNumber");
    assertThat(catalog.offers.get(0).shelf).isEqualTo(7);
    assertThat(catalog.offers.get(0).afterSwitches).isEqualTo(4);
  }

  /// All fields but `owner` are new.
  static final class Card {
    final String owner;
    final List<String> notes = new ArrayList<>();
    int limit = 5000;

    Card(Open open) {
      this.owner = open.owner();
    }

    Card(Card other) {
      owner = other.owner;
      notes.addAll(other.notes);
      limit = other.limit;
    }
  }

  record Wallet(List<Card> cards) {}

  @Test
  void aCopyConstructorDoesNotHideAnInitializer() throws IOException {
    Card card = read(() -> new Wallet(List.of()), "{\"cards\":[{\"owner\":\"ada\"}]}").cards.get(0);

    assertThat(card.limit).isEqualTo(5000);
    assertThat(card.notes).isEmpty();
  }

  sealed interface Phase {}

  static final class Idle implements Phase {
    static final Idle INSTANCE = new Idle();
  }

  static final class Busy implements Phase {
    private static final Busy ONLY = new Busy();

    private Busy() {}

    static Busy getInstance() {
      return ONLY;
    }
  }

  static final class Lazy implements Phase {
    private static final class Holder {
      static final Lazy INSTANCE = new Lazy();
    }

    private Lazy() {}

    static Lazy getInstance() {
      return Holder.INSTANCE;
    }
  }

  static final class Named implements Phase {
    static final Named INSTANCE = new Named("named");

    final String name;

    private Named(String name) {
      this.name = name;
    }
  }

  record Done() implements Phase {
    static final Done DONE = new Done();
  }

  static final class Machine {
    final List<Phase> phases = new ArrayList<>();
  }

  @Test
  void aSingletonIsRestoredAsItselfAndStoredAsBefore() throws IOException {
    String stored =
        "{\"phases\":[{\"Idle\":{}},{\"Busy\":{}},{\"Lazy\":{}},{\"Named\":{\"name\":\"named\"}},"
            + "{\"Done\":{}}]}";

    Machine machine = read(Machine::new, stored);

    assertThat(machine.phases)
        .zipSatisfy(
            List.of(
                Idle.INSTANCE, Busy.getInstance(), Lazy.getInstance(), Named.INSTANCE, Done.DONE),
            (restored, singleton) -> assertThat(restored).isSameAs(singleton));
    assertThat(write(Machine::new, machine)).isEqualTo(stored);
  }

  @Test
  void copiesOfASingletonThatAnEarlierReleaseHasStoredCanBeSavedAgain() throws IOException {
    String stored =
        "{\"phases\":[{\"Named\":{\"name\":\"named\"}},{\"Named\":{\"name\":\"named\"}}]}";

    Machine machine = read(Machine::new, stored);

    assertThat(write(Machine::new, machine)).isEqualTo(stored);
  }

  @Test
  void anotherInstanceOfASingletonsClassStaysSeparate() throws IOException {
    Machine machine = new Machine();
    machine.phases.addAll(List.of(new Idle(), Idle.INSTANCE, new Named("other")));

    List<Phase> restored = read(Machine::new, write(Machine::new, machine)).phases;

    assertThat(restored.get(0)).isNotSameAs(Idle.INSTANCE);
    assertThat(restored.get(1)).isSameAs(Idle.INSTANCE);
    assertThat(((Named) restored.get(2)).name).isEqualTo("other");
  }

  static final class Money {
    static final Money ZERO = new Money();

    long cents;
  }

  static final class Counter {
    static final Counter INSTANCE = new Counter();

    long count;

    private Counter() {}
  }

  static final class Side {
    static final Side LEFT = new Side();
    static final Side RIGHT = new Side();

    private Side() {}
  }

  static final class Token {
    static final Token NONE = new Token();

    private Token() {}

    static Token issue() {
      return new Token();
    }
  }

  record Things(Set<Money> money, Set<Counter> counters, Set<Side> sides, Set<Token> tokens) {}

  @Test
  void aConstantDoesNotMakeItsClassASingleton() throws IOException {
    String stored =
        "{\"money\":[{\"cents\":0},{\"cents\":0}],\"counters\":[{\"count\":0},{\"count\":0}],"
            + "\"sides\":[{},{}],\"tokens\":[{},{}]}";

    Things things = read(() -> new Things(Set.of(), Set.of(), Set.of(), Set.of()), stored);

    assertThat(things.money).hasSize(2).doesNotContain(Money.ZERO);
    assertThat(things.counters).hasSize(2).doesNotContain(Counter.INSTANCE);
    assertThat(things.sides).hasSize(2).doesNotContain(Side.LEFT, Side.RIGHT);
    assertThat(things.tokens).hasSize(2).doesNotContain(Token.NONE, Token.issue());
  }
}
