package dengine.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.DayOfWeek;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A restored state behaves like the saved one, or the field that would not is named.
final class ExactRestoreTest {

  private static <S> byte[] saved(JsonState<S> json, S state) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    json.write(state, out);
    var unused = json.verify(new ByteArrayInputStream(out.toByteArray()));
    return out.toByteArray();
  }

  private static <S> S restored(Supplier<S> factory, Consumer<S> change) throws IOException {
    JsonState<S> json = new JsonState<>(factory);
    S state = json.create();
    change.accept(state);
    S copy = json.read(new ByteArrayInputStream(saved(json, state)));
    assertThat(json.hashFields(copy, false, Integer.MAX_VALUE))
        .isEqualTo(json.hashFields(state, false, Integer.MAX_VALUE));
    return copy;
  }

  private static <S> S read(Supplier<S> factory, String json) throws IOException {
    return new JsonState<>(factory).read(new ByteArrayInputStream(json.getBytes(UTF_8)));
  }

  static final class Seat {
    int price;
  }

  static final class Show {
    final Map<String, Seat> seats = new TreeMap<>(Comparator.reverseOrder());
    final Map<String, Seat> shown = Collections.unmodifiableMap(seats);
    final Set<String> names = seats.keySet();
    final Queue<String> waiting = new ArrayBlockingQueue<>(2);
    final Queue<String> undo = Collections.asLifoQueue(new ArrayDeque<>());
    final Map<String, Integer> recent = new LinkedHashMap<>(16, 0.75f, true);

    void fill() {
      for (String name : List.of("a", "b")) {
        seats.put(name, new Seat());
        waiting.add(name);
        undo.add(name);
        recent.put(name, 1);
      }
    }
  }

  static final class Season {
    final List<Show> shows = new ArrayList<>(List.of(new Show()));
  }

  @Test
  void whatAnInitializerCreatesKeepsItsBehaviorAtAnyDepth() throws IOException {
    Show nested = restored(Season::new, season -> season.shows.get(0).fill()).shows.get(0);

    for (Show show : List.of(restored(Show::new, Show::fill), nested)) {
      show.seats.put("c", new Seat());
      var unused = show.recent.get("a");
      assertThat(show.shown.keySet()).containsExactly("c", "b", "a");
      assertThat(show.shown.get("a")).isSameAs(show.seats.get("a"));
      assertThat(show.names).contains("c");
      assertThat(show.waiting.offer("c")).isFalse();
      assertThat(show.undo.peek()).isEqualTo("b");
      assertThat(show.recent.keySet()).containsExactly("b", "a");
    }
  }

  @Test
  void aStoredQueueThatHasOutgrownItsBoundStillOpens() throws IOException {
    Season season = read(Season::new, "{\"shows\":[{\"waiting\":[\"a\",\"b\",\"c\"]}]}");

    assertThat(season.shows.get(0).waiting).hasSize(3);
  }

  static final class Counted extends ArrayList<String> {
    private static final long serialVersionUID = 1;
    int adds;
  }

  static final class Shelf {
    final List<String> books;
    final List<String> shown;

    Shelf(int size) {
      books = new ArrayList<>(size);
      shown = Collections.unmodifiableList(books);
    }
  }

  static final class Rack {
    List<String> books = new ArrayList<>();
    List<String> shown = Collections.unmodifiableList(books);
  }

  static final class Loose {
    final List<String> names = new ArrayList<>();
    final Map<String, Collection<String>> lists = new TreeMap<>();
    final Map<String, Queue<String>> queues = new TreeMap<>();
    final Map<String, Map<String, String>> maps = new TreeMap<>();
    final Counted counted = new Counted();
    final EnumSet<DayOfWeek> days = EnumSet.noneOf(DayOfWeek.class);
    final Map<String, Integer> ranks = new TreeMap<>();
    final Set<String> ranked = new TreeSet<>(Comparator.comparing(ranks::get));
    Set<String> sorted = new TreeSet<>(Comparator.comparingInt(String::length));
    Queue<String> replaced = new ArrayBlockingQueue<>(2);
    final List<Shelf> shelves = new ArrayList<>();
    final List<Rack> racks = new ArrayList<>();
    final List<Set<String>> sets = new ArrayList<>();

    void show(Collection<String> view) {
      lists.put("", view);
      names.add("ann");
      ranks.put("ann", 1);
    }
  }

  static Stream<Arguments> inexact() {
    return Stream.of(
        row("lists", "shares", it -> it.show(Collections.unmodifiableList(it.names))),
        row("lists", "shares", it -> it.show(Collections.synchronizedList(it.names))),
        row(
            "lists",
            "shares",
            it -> it.show(Collections.unmodifiableCollection(it.ranks.keySet()))),
        row("shelves", "shares", it -> it.shelves.add(new Shelf(4))),
        row("racks", "shares", it -> it.racks.add(new Rack())),
        row(
            "sets",
            "ordering",
            it ->
                it.sets.add(
                    Collections.unmodifiableSet(new TreeSet<>(String.CASE_INSENSITIVE_ORDER)))),
        row("queues", "capacity", it -> it.queues.put("", new LinkedBlockingQueue<>(5))),
        row(
            "queues",
            "AsLIFO",
            it -> it.queues.put("", Collections.asLifoQueue(new ArrayDeque<>()))),
        row("maps", "access order", it -> it.maps.put("", new LinkedHashMap<>(1, 1, true))),
        row(
            "maps",
            "ordering",
            it -> it.maps.put("", Collections.synchronizedMap(new TreeMap<>()))),
        row("counted", "adds", it -> it.counted.adds++),
        row("replaced", "capacity", it -> it.replaced = new ArrayBlockingQueue<>(3)));
  }

  private static Arguments row(String field, String problem, Consumer<Loose> change) {
    return Arguments.of(field, problem, change);
  }

  @ParameterizedTest
  @MethodSource("inexact")
  void whatCannotBeRestoredIsRejectedByName(String field, String problem, Consumer<Loose> change) {
    JsonState<Loose> json = new JsonState<>(Loose::new);
    Loose state = json.create();
    change.accept(state);

    assertThatThrownBy(() -> saved(json, state)).hasMessageContainingAll("Loose." + field, problem);
    assertThatThrownBy(() -> json.digest(state, 100)).hasMessageContaining("Loose." + field);
  }

  @Test
  void aSortedSetMustStillBeInTheOrderThatARestoreWouldGiveIt() {
    JsonState<Loose> json = new JsonState<>(Loose::new);
    Loose changed = json.create();
    changed.ranks.putAll(Map.of("a", 1, "b", 2));
    changed.ranked.addAll(changed.ranks.keySet());
    changed.ranks.put("b", 1);
    Loose replaced = json.create();
    replaced.sorted = new TreeSet<>(Comparator.comparingInt(name -> name.charAt(0)));
    replaced.sorted.addAll(List.of("aa", "b"));

    assertThatThrownBy(() -> saved(json, changed)).hasMessageContainingAll("Loose.ranked", "order");
    assertThatThrownBy(() -> saved(json, replaced))
        .hasMessageContainingAll("Loose.sorted", "comparator");
  }

  static final class Board {
    final Map<String, Integer> score = new HashMap<>();
    final List<String> names = new ArrayList<>();
    List<String> shown = Collections.unmodifiableList(names);
    TreeSet<String> shortlist = new TreeSet<>();
    TreeSet<Integer> ties = new TreeSet<>((one, other) -> one < other ? -1 : 1);
    TreeSet<String> rank =
        new TreeSet<>(
            Comparator.comparingInt((String name) -> -score.getOrDefault(name, 0))
                .thenComparing(Comparator.naturalOrder()));
  }

  @Test
  void fieldsThatAreNotFinalKeepTheirViewsAndComparators() throws IOException {
    Board board =
        restored(
            Board::new,
            state -> {
              state.score.putAll(Map.of("ann", 1, "bob", 2));
              state.rank = new TreeSet<>(state.rank.comparator());
              state.rank.addAll(state.score.keySet());
              state.ties = new TreeSet<>(state.ties.comparator());
              state.ties.addAll(List.of(1, 1));
            });
    board.names.add("ann");

    assertThat(board.shown).containsExactly("ann");
    assertThat(List.copyOf(board.rank)).containsExactly("bob", "ann");
    assertThat(board.ties).hasSize(2);
  }

  static final class Jobs {
    final Map<String, String> byId = new HashMap<>();
    Collection<String> active = byId.values();
  }

  @Test
  void aStoredFieldThatNoLongerShowedAllValuesKeepsItsContents() throws IOException {
    String all = "{\"byId\":{\"a\":\"x\",\"b\":\"y\"},\"active\":";
    Jobs view = read(Jobs::new, all + "[\"y\",\"x\"]}");
    view.byId.put("c", "z");

    assertThat(view.active).hasSize(3);
    assertThat(read(Jobs::new, all + "[\"y\"]}").active).containsExactly("y");
  }

  @Test
  void theComparatorOfAnotherFieldIsRejected() {
    JsonState<Board> json = new JsonState<>(Board::new);
    Board board = json.create();
    board.shortlist = new TreeSet<>(board.rank);

    assertThatThrownBy(() -> saved(json, board)).hasMessageContaining("Board.shortlist");
  }

  static final class People {
    TreeSet<String> all = new TreeSet<>(Comparator.comparing(String::trim));
  }

  @Test
  void aReplacedComparatorIsRejectedEvenIfItHappensToGiveTheSameOrder() throws IOException {
    People same =
        restored(
            People::new,
            state -> {
              state.all = new TreeSet<>(Comparator.comparing(String::strip));
              state.all.add("ann");
            });
    JsonState<People> json = new JsonState<>(People::new);
    People changed = json.create();
    changed.all = new TreeSet<>(Comparator.comparing(name -> "x" + name));
    changed.all.addAll(List.of("al", "bob"));

    assertThat(same.all).containsExactly("ann");
    assertThatThrownBy(() -> saved(json, changed))
        .hasMessageContainingAll("People.all", "comparator");
  }

  @Test
  void aStoredFieldThatNoLongerHeldItsViewKeepsItsContents() throws IOException {
    Board board = read(Board::new, "{\"names\":[\"ann\"],\"shown\":[\"bob\"]}");

    assertThat(board.shown).containsExactly("bob");
  }

  @Test
  void aReadOnlyWrapperAroundAPrivateCopyIsNoView() throws IOException {
    Loose loose =
        restored(
            Loose::new,
            state -> {
              List<String> copy = new ArrayList<>(List.of("x"));
              for (int i = 0; i < 3000; i++) {
                state.lists.put(
                    "k" + i, Collections.unmodifiableList(i % 2 == 0 ? copy : new ArrayList<>()));
              }
            });

    assertThat(loose.lists.get("k2998")).containsExactly("x");
  }

  static Stream<Arguments> doubtful() {
    List<String> items = new ArrayList<>(List.of("bb", "a"));
    Set<String> byLength = new TreeSet<>(Comparator.comparingInt(String::length));
    byLength.addAll(items);
    return Stream.of(
        row("lists", "shares", it -> it.show(Collections.unmodifiableList(items.subList(0, 1)))),
        row(
            "lists",
            "shares",
            it -> it.lists.putAll(Map.of("a", items, "b", Collections.unmodifiableList(items)))),
        row(
            "lists",
            "shares",
            it -> it.lists.putAll(Map.of("b", items, "a", Collections.unmodifiableList(items)))),
        row("sets", "comparator", it -> it.sets.add(Collections.unmodifiableSet(byLength))));
  }

  @ParameterizedTest
  @MethodSource("doubtful")
  void whatMayWellBeRestoredCorrectlyIsSavedAndReported(
      String field, String doubt, Consumer<Loose> change) throws IOException {
    List<String> doubts = new ArrayList<>();
    JsonState<Loose> json =
        new JsonState<>(
            Loose::new,
            new JsonState.Listener() {
              @Override
              public void doubt(String location, String reason) {
                doubts.add(location + ": " + reason);
              }
            });
    Loose original = json.create();
    change.accept(original);

    Loose copy = json.read(new ByteArrayInputStream(saved(json, original)));

    assertThat(doubts).singleElement().asString().contains("Loose." + field, doubt);
    assertThat(List.of(copy.lists, copy.sets))
        .hasToString("" + List.of(original.lists, original.sets));
  }

  @Test
  void aViewThatWasReplacedByAnEqualCopyStaysACopy() throws IOException {
    Board board =
        restored(
            Board::new,
            state -> {
              state.names.add("ann");
              state.shown = List.copyOf(state.names);
            });
    board.names.add("bob");

    assertThat(board.shown).containsExactly("ann");
  }

  static final class League {
    final Map<String, Integer> score = new HashMap<>();
    Set<String> rank = newRank();

    Set<String> newRank() {
      return new TreeSet<>(
          Comparator.comparingInt((String name) -> -score.getOrDefault(name, 0))
              .thenComparing(Comparator.naturalOrder()));
    }
  }

  @Test
  void aNewComparatorThatLooksUpTheStateIsNotJudgedByTheEmptyState() throws IOException {
    League league =
        restored(
            League::new,
            state -> {
              state.score.putAll(Map.of("ann", 1, "bob", 2));
              state.rank = state.newRank();
              state.rank.addAll(state.score.keySet());
            });

    assertThat(List.copyOf(league.rank)).containsExactly("bob", "ann");
  }

  record Order(String text, List<String> lines) {
    Order {
      if (lines.isEmpty()) {
        throw new IllegalArgumentException("an order needs a line");
      }
    }
  }

  record Taxed(int price) {
    Taxed {
      price *= 2;
    }
  }

  record Archive(List<Order> orders) {
    Archive {
      if (orders.size() > 1 && orders.get(0).text.equals("last")) {
        throw new IllegalArgumentException("out of order");
      }
    }
  }

  static final class Shop {
    final List<Order> orders = new ArrayList<>();
    final List<Taxed> taxed = new ArrayList<>();
    final Set<List<String>> keys = new HashSet<>();
    final Archive archive = new Archive(new ArrayList<>());

    void fill(int count) {
      for (int i = 0; i < count; i++) {
        orders.add(new Order("x".repeat(200), new ArrayList<>(List.of("tea"))));
        keys.add(new ArrayList<>(List.of("x".repeat(200), "" + i)));
      }
      archive.orders.addAll(orders);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 6000})
  void aSnapshotOfAnySizeIsReadBack(int size) throws IOException {
    Consumer<Shop> fill = shop -> shop.fill(size);

    assertThat(restored(Shop::new, fill).archive.orders).hasSize(size);
    Map<String, Consumer<Shop>> mistakes =
        Map.of(
            "needs a line", shop -> shop.orders.get(size - 1).lines.clear(),
            "Taxed.price", shop -> shop.taxed.add(new Taxed(1)),
            "out of order", shop -> shop.archive.orders.add(0, new Order("last", List.of("a"))),
            "equal", shop -> shop.keys.forEach(key -> key.set(1, "")));
    mistakes.forEach(
        (message, mistake) ->
            assertThatThrownBy(
                    () -> {
                      JsonState<Shop> json = new JsonState<>(Shop::new);
                      Shop shop = json.create();
                      fill.andThen(mistake).accept(shop);
                      var unused = saved(json, shop);
                    })
                .hasMessageContaining(message));
  }

  @Test
  void aLargeStateIsNotBuiltToVerifyIt() throws IOException {
    JsonState<Shop> json = new JsonState<>(Shop::new);
    Shop shop = json.create();
    shop.fill(6000);

    assertThat(json.verify(new ByteArrayInputStream(saved(json, shop)))).isEmpty();
  }
}
