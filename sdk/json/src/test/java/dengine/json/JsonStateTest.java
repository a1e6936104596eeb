package dengine.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class JsonStateTest {
  static class Account {
    double balance;
    @Nullable Account next;
    Map<String, Long> limits = new HashMap<>();
    Queue<Long> pending = new ArrayDeque<>();
    TreeSet<String> tags = new TreeSet<>();
    EnumMap<DayOfWeek, Long> days = new EnumMap<>(DayOfWeek.class);
  }

  static final class Premium extends Account {}

  static final class Bank {
    final Queue<String> poorest = new PriorityQueue<>(Comparator.comparingDouble(this::balance));
    final Map<String, Account> accounts = new TreeMap<>(Comparator.reverseOrder());
    final List<String> log = new ArrayList<>(List.of("opened"));
    List<String> frozen = List.of();
    long nextId = 1;
    @Nullable Account main;
    transient int cache = 7;

    double balance(String name) {
      return Objects.requireNonNull(accounts.get(name)).balance;
    }

    Account open(String name, double balance) {
      Account account = new Account();
      account.balance = balance;
      accounts.put(name, account);
      poorest.add(name);
      return account;
    }
  }

  private final JsonState<Bank> json = new JsonState<>(Bank::new);
  private final Bank bank = new Bank();

  private static <S> S roundTrip(JsonState<S> json, S state) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    json.write(state, out);
    S restored = json.read(new ByteArrayInputStream(out.toByteArray()));
    assertThat(json.digest(restored, 1_000_000))
        .isPresent()
        .isEqualTo(json.digest(state, 1_000_000));
    return restored;
  }

  private Bank read(String text) throws IOException {
    return json.read(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
  }

  private void assertRejected(String location, String problem) {
    assertThatThrownBy(() -> json.write(bank, OutputStream.nullOutputStream()))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll(location, problem);
    assertThatThrownBy(() -> json.digest(bank, 100_000))
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll(location, problem);
  }

  @Test
  void aRestoredStateBehavesLikeTheOriginal() throws IOException {
    bank.open("b", Double.NaN).days.put(DayOfWeek.MONDAY, 1L);
    bank.open("c", Double.NEGATIVE_INFINITY).tags.add("\ud800");
    bank.log.add("second");
    bank.frozen = List.of("b");
    bank.nextId = 0;
    bank.cache = 8;

    Bank restored = roundTrip(json, bank);
    restored.open("a", 5);

    assertThat(restored.accounts.keySet()).containsExactly("c", "b", "a");
    assertThat(Stream.generate(restored.poorest::poll).limit(3)).containsExactly("c", "a", "b");
    assertThat(restored.log).containsExactly("opened", "second");
    assertThat(restored.frozen).containsExactly("b");
    assertThat(restored.nextId).isZero();
    assertThat(restored.cache).isEqualTo(7);
  }

  @Test
  void aStateLargerThanTheBuffersSurvives() throws IOException {
    Random random = new Random(1);
    for (int i = 0; i < 2000; i++) {
      bank.open("é😀" + i, random.nextInt(10)).pending.add(random.nextLong());
    }

    assertThat(List.copyOf(roundTrip(json, bank).poorest)).isEqualTo(List.copyOf(bank.poorest));
  }

  @Test
  void aMissingFieldKeepsItsInitialValue() throws IOException {
    Bank restored = read("{\"added\":0}");

    assertThat(restored.nextId).isEqualTo(1);
    assertThat(restored.log).containsExactly("opened");
    assertThatThrownBy(() -> read("{\"added\":1}")).hasMessageContaining("unknown field");
    assertThatThrownBy(() -> read("{\"log\":[")).isInstanceOf(IOException.class);
  }

  record Scores(Map<String, Long> byName, long round) {}

  @Test
  void aRecordKeepsTheCollectionsOfTheFactory() throws IOException {
    Supplier<Scores> factory = () -> new Scores(new TreeMap<>(String.CASE_INSENSITIVE_ORDER), 0);
    Scores scores = new Scores(factory.get().byName(), 3);
    scores.byName().put("Ann", 1L);

    Scores restored = roundTrip(new JsonState<>(factory), scores);

    assertThat(restored.byName().get("ANN")).isEqualTo(1);
    assertThat(restored.round()).isEqualTo(3);
  }

  @Test
  void theLimitCountsOnlyValuesThatAffectTheDigest() throws IOException {
    bank.open("a", 0); // three fields of one element each, and nextId

    assertThat(json.digest(bank, 7)).isPresent();
    assertThat(json.digest(bank, 6)).isEmpty();
  }

  @Test
  void aNestedSortedMapMustBeDeclaredAsOne() {
    bank.open("a", 0).limits = new TreeMap<>();

    assertRejected("Bank.accounts > Account.limits: ", "declare it with its own class");
  }

  @Test
  void aNestedPriorityQueueMustBeDeclaredAsOne() {
    bank.open("a", 0).pending = new PriorityQueue<>();

    assertRejected("Account.pending: ", "PriorityQueue would be restored as");
  }

  @Test
  void aNestedComparatorIsRejected() {
    bank.open("a", 0).tags = new TreeSet<>(Comparator.reverseOrder());

    assertRejected("Account.tags: ", "comparator");
  }

  @Test
  void aSubclassIsRejected() {
    bank.main = new Premium();
    assertRejected("Bank.main: ", "Premium would be restored as");

    bank.main = new Account() {};
    assertRejected("Bank.main: ", "would be restored as");
  }

  @Test
  void aSharedMutableObjectIsRejected() {
    bank.main = bank.open("a", 0);
    assertRejected("Bank.main: ", "referenced twice");

    bank.main = null;
    bank.frozen = bank.log;
    assertRejected("Bank.frozen: ", "referenced twice");
  }

  sealed interface Request {}

  record Order(List<String> items, int[] counts) implements Request {}

  record Draft(List<String> items) implements Request {
    Draft {
      items = new ArrayList<>(items);
    }
  }

  record Group(List<Request> parts) implements Request {}

  static final class Shop {
    final Map<String, Request> byId = new HashMap<>();
    final List<Request> history = new ArrayList<>();
    Collection<String> lastItems = List.of();

    void add(String id, Request request) {
      byId.put(id, request);
      history.add(request);
    }
  }

  private final JsonState<Shop> shops = new JsonState<>(Shop::new);
  private final Shop shop = new Shop();

  private static Order decodedOrder() throws IOException {
    Json<Order> commands = Json.variants(Order.class);
    return commands.decode(commands.encode(new Order(List.of("tea"), new int[] {2})));
  }

  @Test
  void aRecordThatIsStoredTwiceIsRestoredAsOne() throws IOException {
    shop.add("a", decodedOrder());
    shop.add("b", new Draft(List.of("milk")));

    Shop restored = roundTrip(shops, shop);

    assertThat(restored.history).usingRecursiveComparison().isEqualTo(shop.history);
    assertThat(restored.history.get(0)).isSameAs(restored.byId.get("a"));
    assertThat(restored.history.get(1)).isSameAs(restored.byId.get("b"));
  }

  @Test
  void recordsThatShareTheirComponentsStillDoAfterARestore() throws IOException {
    Order order = decodedOrder();
    shop.history.add(order);
    shop.history.add(new Order(order.items(), order.counts()));
    shop.lastItems = order.items();

    Shop restored = roundTrip(shops, shop);

    Order first = (Order) restored.history.get(0);
    Order second = (Order) restored.history.get(1);
    assertThat(second.items()).containsExactly("tea").isSameAs(first.items());
    assertThat(second.counts()).isSameAs(first.counts());
    assertThat(restored.lastItems).isSameAs(first.items());
  }

  @Test
  void aRestoredNodeCanShareWhatWasImmutableBefore() throws IOException {
    shop.history.add(new Order(List.of("tea"), new int[0]));
    Shop restored = roundTrip(shops, shop);

    shop.byId.put("a", shop.history.get(0));
    restored.byId.put("a", restored.history.get(0));

    assertThat(roundTrip(shops, restored).byId).containsKey("a");
    assertThat(shops.digest(shop, 100)).isPresent();
    for (int limit = 0; limit <= 100; limit++) {
      assertThat(shops.digest(restored, limit)).isEqualTo(shops.digest(shop, limit));
    }
  }

  @Test
  void aCycleThroughARecordIsRejected() {
    Group group = new Group(new ArrayList<>());
    group.parts().add(group);
    shop.history.add(group);

    assertThatThrownBy(() -> roundTrip(shops, shop)).hasMessageContaining("cycle");
    assertThatThrownBy(() -> shops.digest(shop, 100)).hasMessageContaining("cycle");
  }

  @Test
  void aLongChainOfRecordsIsRejectedBeforeTheStackOverflows() throws IOException {
    Request chain = new Group(List.of());
    for (int i = 0; i < 330; i++) {
      chain = new Group(List.of(chain));
    }
    shop.history.add(chain);
    assertThat(roundTrip(shops, shop).history).hasSize(1);

    shop.history.set(0, new Group(List.of(new Group(List.of(chain)))));
    assertThatThrownBy(() -> roundTrip(shops, shop)).hasMessageContaining("1000 levels");
  }

  @Test
  void aReferenceMustPointToAnEarlierValueOfItsType() throws IOException {
    assertThat(read("{\"main\":{\"pending\":[]}}").main).isNotNull();
    for (String number : List.of("1", "3", "4", "1.5", "1e99")) {
      assertThatThrownBy(() -> read("{\"main\":{\"pending\":[]},\"frozen\":" + number + "}"))
          .hasMessageContainingAll("Bank.frozen: ", "does not refer to an earlier value");
    }
  }

  @Test
  void aNullKeyFromAnIncompleteCommandIsSaved() throws IOException {
    shop.add(null, new Group(List.of()));
    shop.add("null", new Draft(List.of()));
    bank.open("a", 0).limits.put(null, 1L);

    assertThat(roundTrip(shops, shop).byId).isEqualTo(shop.byId);
    assertThat(roundTrip(json, bank).accounts.get("a").limits).containsEntry(null, 1L);
  }

  @Test
  void aViewIsRejected() {
    bank.frozen = bank.log.subList(0, 1);

    assertRejected("Bank.frozen: ", "is a view");
  }

  @Test
  void aCycleIsRejected() {
    Account first = bank.open("a", 0);
    first.next = first;
    assertRejected("Account.next: ", "cycle");

    first.next = new Account();
    first.next.next = first;
    assertRejected("Account.next: ", "cycle");
  }

  @Test
  void aLongChainIsRejectedBeforeTheStackOverflows() {
    for (int i = 0; i < 5000; i++) {
      Account head = new Account();
      head.next = bank.main;
      bank.main = head;
    }

    assertRejected("Account.next", "more than 1000 levels");
  }

  static class Seat {
    final int row;

    Seat(int row) {
      this.row = row;
    }
  }

  static final class CachedSeat extends Seat {
    transient String label = "";

    CachedSeat(int row) {
      super(row);
    }
  }

  record Hall(Seat seat) {}

  record CachedHall(CachedSeat seat) {}

  @Test
  void aNestedClassNeedsAConstructorWithoutParametersForItsTransientFields() throws IOException {
    JsonState<Hall> halls = new JsonState<>(() -> new Hall(new Seat(1)));

    assertThat(roundTrip(halls, new Hall(new Seat(2))).seat().row).isEqualTo(2);
    assertThatThrownBy(() -> new JsonState<>(() -> new CachedHall(new CachedSeat(1))))
        .hasMessageContainingAll("CachedHall.seat: ", "constructor without parameters");
  }

  static final class Lottery {
    final Random random = new Random(1);
  }

  @Test
  void anUnsupportedFieldIsRejectedAtOnce() {
    assertThatThrownBy(() -> new JsonState<>(Lottery::new))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageMatching("Lottery.random: .* java.util.Random;.*");
  }
}
