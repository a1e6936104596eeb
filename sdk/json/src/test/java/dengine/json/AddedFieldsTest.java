package dengine.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// A field that a snapshot lacks gets its value from a constructor that takes the stored values.
final class AddedFieldsTest {

  static class Entity {
    long changes;
    long id;

    Entity(long number) {
      this.id = number;
    }
  }

  /// The parameters have neither the order nor the names of the fields.
  static final class Account extends Entity {
    final String currency;
    final String owner;

    long limit = 1000;
    long left = limit;
    final List<Integer> steps = IntStream.range(1, 4).mapToObj(i -> i * i).toList();
    final List<String> history = new ArrayList<>();
    final String label;

    Account(String name, String code, long number) {
      super(number);
      this.owner = Objects.requireNonNull(name);
      this.currency = code;
      this.label = number + ":" + name;
      note("opened");
    }

    private void note(String text) {
      history.add(text);
    }
  }

  static final class Person {
    final String name;
    String status;

    final String nickname;

    Person(String full, String familiar) {
      name = full;
      nickname = familiar;
      status = "active";
    }

    Person(Thread.State state) {
      this("nobody", "");
      status = state.name();
    }
  }

  static final class Session {
    final String user;

    UUID token = UUID.randomUUID();
    long started = timestamp();

    Session(String user) {
      this.user = user;
    }

    private static long timestamp() {
      return System.currentTimeMillis();
    }
  }

  static final class Cart {
    final List<List<String>> bags;

    int capacity = 5;
    int free = capacity;

    Cart(List<List<String>> bags) {
      bags.get(0).remove("sample");
      this.bags = bags;
    }
  }

  static final class Seat {
    final int row;
    boolean isBox;

    final int price;

    Seat(int row) {
      this.row = row;
      this.price = 10;
    }

    Seat(int row, boolean isBox) {
      this.row = row;
      this.isBox = isBox;
      this.price = isBox ? 50 : 10;
    }
  }

  static final class Pass {
    final int years;

    final int lastYear;

    Pass(int years) {
      LocalDate today = LocalDate.now(ZoneOffset.UTC);
      this.years = years;
      this.lastYear = today.getYear() + years;
    }
  }

  static final class Wallet {
    long balance;
    final List<String> cards = new ArrayList<>();

    final long opening;
    final List<String> view = Collections.unmodifiableList(cards);

    Wallet(int amount) {
      deposit(amount);
      opening = amount;
    }

    private void deposit(int amount) {
      balance += amount;
    }
  }

  record VectorClock(long count) {}

  static final class Range {
    int low;
    int high;

    final int width;
    final VectorClock version = new VectorClock(1);

    Range(int from, int to) {
      low = from;
      high = Math.max(from, to);
      width = high - low;
    }
  }

  static final class Order {
    final int price;
    final int charged;

    final int cap;

    Order(int price, int cap) {
      this.price = price;
      this.charged = Math.min(price, cap);
      this.cap = cap;
    }
  }

  static final class State {
    final List<Order> orders = new ArrayList<>();
    final List<Range> ranges = new ArrayList<>();
    final List<Pass> passes = new ArrayList<>();
    final List<Wallet> wallets = new ArrayList<>();
    final List<Account> accounts = new ArrayList<>();
    final List<Person> people = new ArrayList<>();
    final List<Session> sessions = new ArrayList<>();
    final List<Cart> carts = new ArrayList<>();
    final List<Seat> seats = new ArrayList<>();
  }

  private final List<String> reported = new ArrayList<>();

  private final List<String> doubted = new ArrayList<>();

  private State read(String json) throws IOException {
    var listener =
        new JsonState.Listener() {
          @Override
          public void leftEmpty(String field) {
            reported.add(field);
          }

          @Override
          public void computed(String field) {
            doubted.add(field);
          }
        };
    byte[] stored = json.replace('\'', '"').getBytes(UTF_8);
    return new JsonState<>(State::new, listener).read(new ByteArrayInputStream(stored));
  }

  @Test
  void aNewFieldGetsWhatTheConstructorComputes() throws IOException {
    List<Account> accounts =
        read("{'accounts':[{'changes':0,'id':7,'currency':'X','owner':'X'},"
                + "{'changes':3,'id':8,'currency':'EUR','owner':'bob'}]}")
            .accounts;

    assertThat(accounts)
        .map(it -> it.label + " " + it.changes + " " + it.left + " " + it.steps + it.history)
        .containsExactly("7:X 0 1000 [1, 4, 9][opened]", "8:bob 3 1000 [1, 4, 9][opened]");
    assertThat(accounts.get(0).history).isNotSameAs(accounts.get(1).history);
    assertThat(reported).isEmpty();
  }

  @Test
  void aNewParameterDoesNotGetAnUnrelatedValueOfItsType() throws IOException {
    Person person = read("{'people':[{'name':'ada','status':'active'}]}").people.get(0);

    assertThat(person.nickname).isNull();
    assertThat(reported).containsExactly("Person.nickname");
  }

  @Test
  void aValueThatDiffersBetweenNodesIsLeftEmptyInEveryObject() throws IOException {
    List<Session> sessions = read("{'sessions':[{'user':'ada'},{'user':'bob'}]}").sessions;

    assertThat(sessions).map(it -> it.token + " " + it.started).containsOnly("null 0");
    assertThat(reported).containsOnly("Session.token", "Session.started");
  }

  @Test
  void aConstructorThatChangesOrRejectsItsArgumentsLosesNothing() throws IOException {
    List<Cart> carts =
        read("{'carts':[{'bags':[['tea']]},{'bags':[['sample']]},{'bags':[]}]}").carts;

    assertThat(carts)
        .map(it -> it.bags + " " + it.capacity + " " + it.free)
        .containsExactly("[[tea]] 5 5", "[[sample]] 5 0", "[] 5 0");
    assertThat(reported).containsOnly("Cart.free");
  }

  @Test
  void constructorsThatDisagreeGiveNoValue() throws IOException {
    List<Seat> seats = read("{'seats':[{'row':1,'isBox':false},{'row':2,'isBox':true}]}").seats;

    assertThat(seats).map(it -> it.price).containsExactly(10, 0);
    assertThat(reported).containsExactly("Seat.price");
  }

  @Test
  void aConstructorThatReadsTheDateIsNotCalled() throws IOException {
    assertThat(read("{'passes':[{'years':2}]}").passes.get(0).lastYear).isZero();
    assertThat(reported).containsExactly("Pass.lastYear");
  }

  @Test
  void aValueFromAChangingFieldAndAViewAreReported() throws IOException {
    Wallet wallet = read("{'wallets':[{'balance':70,'cards':['visa']}]}").wallets.get(0);

    assertThat(wallet.opening).isEqualTo(70);
    assertThat(doubted).containsExactly("Wallet.opening");
    assertThat(reported).containsExactly("Wallet.view");
  }

  @Test
  void aValueFromFinalFieldsIsNotReported() throws IOException {
    assertThat(read("{'seats':[{'row':1}]}").seats.get(0).price).isEqualTo(10);
    assertThat(doubted).isEmpty();
  }

  @Test
  void aZeroFromAChangingFieldIsReportedToo() throws IOException {
    assertThat(read("{'ranges':[{'low':0,'high':0}]}").ranges.get(0).width).isZero();
    assertThat(doubted).contains("Range.width");
  }

  @Test
  void aFieldOfTwoParametersAndAClassNamedLikeAClockAreNoObstacle() throws IOException {
    assertThat(read("{'ranges':[{'low':2,'high':9}]}").ranges.get(0).width).isEqualTo(7);
    assertThat(reported).isEmpty();
  }

  @Test
  void aNewParameterDoesNotGetAValueThatOnlyDependsOnIt() throws IOException {
    assertThat(read("{'orders':[{'price':9,'charged':9}]}").orders.get(0).cap).isZero();
    assertThat(reported).containsExactly("Order.cap");
  }
}
