package dengine.kv;

import dengine.api.Bytes;
import dengine.api.Condition;
import dengine.api.Condition.Comparison;
import dengine.api.Condition.Counter;
import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.RangeQuery.Content;
import dengine.api.RangeQuery.Order;
import dengine.api.ReadPolicy;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.expiry.Expiry;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntToLongFunction;
import java.util.function.ToLongFunction;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/// A transaction in the form in which it is replicated through the log. Its writes are [Command]s,
/// so that a store applies each of them as if it were a standalone command.
///
/// ```
/// version      1 byte   1
/// kind         1 byte   6
/// conditions   2 bytes  number, then each:
///                subject    1 byte   1 value, 2 version, 3 create revision, 4 mod revision,
///                                    5 lease; plus 64 for a range of keys
///                comparison 1 byte   1 equal, 2 not equal, 3 greater, 4 less
///                key        2 bytes  length, then the bytes
///                end        of a range: see below
///                operand    a value: 4 bytes length, then the bytes; a number: 8 bytes
/// operations   2 bytes  number, then each:
///                length     4 bytes, then a Command that puts or deletes a key;
///                            0 get: 2 bytes length of the key, then the bytes
///                           -1 query: key, end, limit 4, content 1, order 1, descending 1,
///                              least and most mod revision 8 + 8, the same of the create revision
///                           -2 delete range: key, end
///                           -3 touch: key, time to live 8
///                           -4 nested: conditions, operations, alternatives
/// alternatives in the same way
/// ```
///
/// The end of a range is 1 byte, 1 if there is one, and then 2 bytes length and the bytes. Nothing
/// may follow, and no key may be empty: the empty key holds the access rules. There are at most
/// 131,072 conditions, operations and alternatives, nested ones included.
///
/// @hidden
@ApiStatus.Internal
@SuppressWarnings({"exports", "InvalidBlockTag"})
public record TransactionCommand(Transaction transaction) {

  private static final byte VERSION = 1;
  private static final byte KIND = 6;
  private static final int HEAD_BYTES = 2;
  private static final int VALUE = 1;
  private static final int OF_RANGE = 64;

  private static final int SMALL_BYTES = 256;
  private static final int BYTES_AROUND_PUT = 10;
  private static final int BYTES_PER_PART = 10;

  /// The maximum initial capacity of a list, because its count is not validated yet.
  private static final int MAX_PRESIZED = 1024;

  private static final int GET = 0;
  private static final int QUERY = -1;
  private static final int DELETE_RANGE = -2;
  private static final int TOUCH = -3;
  private static final int NESTED = -4;

  /// How many more conditions, operations and alternatives a transaction that is being read may
  /// have, nested ones included: each takes a few bytes here, and several objects in memory.
  private static final class Parts {
    int left = Limits.MAX_PARTS;
  }

  // In the order of their numbers in the format.
  private static final List<Counter> COUNTERS =
      List.of(Counter.VERSION, Counter.CREATE_REVISION, Counter.MOD_REVISION, Counter.LEASE);
  private static final List<Comparison> COMPARISONS =
      List.of(Comparison.EQUAL, Comparison.NOT_EQUAL, Comparison.GREATER, Comparison.LESS);
  private static final List<Content> CONTENTS =
      List.of(Content.ENTRIES, Content.KEYS, Content.COUNT);
  private static final List<Order> ORDERS =
      List.of(Order.KEY, Order.VERSION, Order.CREATE_REVISION, Order.MOD_REVISION, Order.VALUE);

  /// The store operations that a transaction uses, all at the transaction's revision.
  ///
  /// @hidden
  public interface Steps {

    /// Reads a key, including the changes of earlier steps.
    @Nullable Entry find(Bytes key);

    /// Applies an encoded command.
    void execute(byte[] command);

    /// Passes the keys of a range, including the changes of earlier steps, in ascending order.
    ///
    /// @param values whether entries need their values
    void visit(KeyRange keys, boolean values, RecordVisitor visitor);

    /// Whether there is such a lease.
    boolean hasLease(long id);
  }

  /// Whether these bytes encode a transaction rather than a [Command].
  public static boolean is(byte[] encoded) {
    return encoded.length > HEAD_BYTES && encoded[0] == VERSION && encoded[1] == KIND;
  }

  /// The number of conditions, operations and alternatives, including nested ones.
  public int parts() {
    return parts(transaction);
  }

  private static int parts(Transaction transaction) {
    return transaction.conditions().size()
        + parts(transaction.operations())
        + parts(transaction.alternatives());
  }

  private static int parts(List<Operation> operations) {
    int parts = operations.size();
    for (int i = 0; i < operations.size(); i++) {
      if (operations.get(i) instanceof Operation.Nested(Transaction nested)) {
        parts += parts(nested);
      }
    }
    return parts;
  }

  /// Whether a condition on one key holds for all entries of a range. An empty range counts as one
  /// missing key.
  public static boolean holdsForAll(Condition each, List<Entry> range) {
    return range.isEmpty()
        ? TransactionRun.holds(each, null)
        : range.stream().allMatch(entry -> TransactionRun.holds(each, entry));
  }

  /// Evaluates the conditions and applies the selected branch.
  ///
  /// @return a [dengine.api.TransactionResult], or a [dengine.api.RejectedException] if the
  ///     transaction had no effect
  public Object apply(long revision, Steps store, BatchWork work) {
    return new TransactionRun(store, revision, work).run(transaction);
  }

  /// An upper bound on how much the transaction grows the state.
  ///
  /// @param ofCommand the growth for an encoded [Command]
  /// @param ofLeasedKey the growth if a key of this length is attached to a lease
  /// @deprecated It ignores the values that a touch rewrites. Use [KeyValueStore#growth].
  @Deprecated
  public static long growth(
      byte[] encoded, ToLongFunction<byte[]> ofCommand, IntToLongFunction ofLeasedKey) {
    try {
      return growth(decode(encoded).transaction, ofCommand, ofLeasedKey);
    } catch (MalformedCommandException malformed) {
      return 0;
    }
  }

  private static long growth(
      Transaction transaction, ToLongFunction<byte[]> ofCommand, IntToLongFunction ofLeasedKey) {
    return Math.max(
        growth(transaction.operations(), ofCommand, ofLeasedKey),
        growth(transaction.alternatives(), ofCommand, ofLeasedKey));
  }

  private static long growth(
      List<Operation> operations, ToLongFunction<byte[]> ofCommand, IntToLongFunction ofLeasedKey) {
    long growth = 0;
    for (Operation operation : operations) {
      growth +=
          switch (operation) {
            // No credit for a key that shrinks: transactions under way could all claim the same.
            case Operation.Put put -> Math.max(0, ofCommand.applyAsLong(command(put)));
            case Operation.Touch touch when expiry(touch.ttl()) instanceof Expiry.WithLease ->
                ofLeasedKey.applyAsLong(touch.key().length());
            case Operation.Nested nested -> growth(nested.transaction(), ofCommand, ofLeasedKey);
            default -> 0;
          };
    }
    return growth;
  }

  static byte[] command(Operation.Put put) {
    return new Command.Put(put.key(), put.value(), expiry(put.ttl()).encode()).encode();
  }

  static Expiry expiry(Optional<Duration> ttl) {
    return ttl.isEmpty() ? Expiry.NEVER : Expiry.decode(TimeToLive.millis(ttl.get()));
  }

  /// The encoded form, a new array. Check with [Limits#check(Transaction)] first.
  public byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(estimatedBytes());
    try (DataOutputStream target = new DataOutputStream(bytes)) {
      target.writeByte(VERSION);
      target.writeByte(KIND);
      encode(target, transaction);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible); // memory does not fail
    }
    return bytes.toByteArray();
  }

  /// Puts make a transaction large. An array that grows would copy them once more.
  private int estimatedBytes() {
    int bytes = SMALL_BYTES + BYTES_PER_PART * parts();
    for (Operation operation : transaction.operations()) {
      if (operation instanceof Operation.Put put) {
        bytes += BYTES_AROUND_PUT + put.key().length() + put.value().length();
      }
    }
    return bytes;
  }

  private static void encode(DataOutputStream target, Transaction transaction) throws IOException {
    target.writeShort(transaction.conditions().size());
    for (int i = 0; i < transaction.conditions().size(); i++) {
      Condition condition = transaction.conditions().get(i);
      switch (condition) {
        case Condition.OfRange(KeyRange keys, Condition each) -> encode(target, each, keys);
        default -> encode(target, condition, null);
      }
    }
    encode(target, transaction.operations());
    encode(target, transaction.alternatives());
  }

  private static void encode(DataOutputStream target, Condition of, @Nullable KeyRange range)
      throws IOException {
    int subject =
        switch (of) {
          case Condition.OfCounter counted -> VALUE + number(COUNTERS, counted.counter());
          default -> VALUE;
        };
    Comparison comparison =
        switch (of) {
          case Condition.OfValue value -> value.comparison();
          case Condition.OfCounter counted -> counted.comparison();
          case Condition.OfRange unused ->
              throw new IllegalStateException("a range within a range");
        };
    target.writeByte(range == null ? subject : subject + OF_RANGE);
    target.writeByte(number(COMPARISONS, comparison));
    if (range == null) {
      writeKey(target, of.key());
    } else {
      write(target, range);
    }
    if (of instanceof Condition.OfCounter counted) {
      target.writeLong(counted.number());
    } else if (of instanceof Condition.OfValue value) {
      target.writeInt(value.value().length());
      target.write(value.value().unsafeArray());
    }
  }

  private static <T> int number(List<T> all, T one) {
    return all.indexOf(one) + 1;
  }

  private static void encode(DataOutputStream target, List<Operation> operations)
      throws IOException {
    target.writeShort(operations.size());
    for (int i = 0; i < operations.size(); i++) {
      switch (operations.get(i)) {
        case Operation.Put put -> writeCommand(target, command(put));
        case Operation.Delete delete ->
            writeCommand(target, new Command.Delete(delete.key()).encode());
        case Operation.Get get -> {
          target.writeInt(GET);
          writeKey(target, get.key());
        }
        case Operation.Query(RangeQuery query) -> {
          target.writeInt(QUERY);
          write(target, query);
        }
        case Operation.DeleteRange(KeyRange keys) -> {
          target.writeInt(DELETE_RANGE);
          write(target, keys);
        }
        case Operation.Touch touch -> {
          target.writeInt(TOUCH);
          writeKey(target, touch.key());
          target.writeLong(expiry(touch.ttl()).encode());
        }
        case Operation.Nested(Transaction nested) -> {
          target.writeInt(NESTED);
          encode(target, nested);
        }
      }
    }
  }

  private static void writeCommand(DataOutputStream target, byte[] command) throws IOException {
    target.writeInt(command.length);
    target.write(command);
  }

  private static void write(DataOutputStream target, RangeQuery query) throws IOException {
    write(target, query.keys());
    target.writeInt(query.limit());
    target.writeByte(CONTENTS.indexOf(query.content()));
    target.writeByte(ORDERS.indexOf(query.order()));
    target.writeBoolean(query.descending());
    RangeQuery.Revisions changed = query.changed();
    target.writeLong(changed.leastMod());
    target.writeLong(changed.mostMod());
    target.writeLong(changed.leastCreate());
    target.writeLong(changed.mostCreate());
  }

  private static void write(DataOutputStream target, KeyRange range) throws IOException {
    writeKey(target, range.from());
    target.writeBoolean(range.to().isPresent());
    if (range.to().isPresent()) {
      writeKey(target, range.to().get());
    }
  }

  private static void writeKey(DataOutputStream target, Bytes key) throws IOException {
    target.writeShort(key.length());
    target.write(key.unsafeArray());
  }

  /// Reads an encoded transaction. Allocates nothing before all lengths are known to lie within
  /// `encoded`.
  ///
  /// @throws MalformedCommandException if these bytes are not exactly one transaction
  public static TransactionCommand decode(byte[] encoded) {
    if (!is(encoded)) {
      throw new MalformedCommandException("not a transaction");
    }
    ByteBuffer source = ByteBuffer.wrap(encoded, HEAD_BYTES, encoded.length - HEAD_BYTES);
    try {
      Transaction transaction = transaction(source, new Parts(), 0);
      if (source.hasRemaining()) {
        throw new MalformedCommandException(
            source.remaining() + " unexpected trailing bytes, from byte " + source.position());
      }
      return new TransactionCommand(transaction);
    } catch (BufferUnderflowException cutOff) {
      throw new MalformedCommandException("truncated after byte " + source.position());
    } catch (InvalidRequestException wrong) {
      throw new MalformedCommandException(wrong.getMessage() + " before byte " + source.position());
    }
  }

  private static Transaction transaction(ByteBuffer source, Parts parts, int depth) {
    if (depth > Limits.DEEPEST_TRANSACTION) {
      throw new MalformedCommandException("nested too deeply at byte " + source.position());
    }
    int count = count(source, parts);
    List<Condition> conditions = listFor(count);
    for (int left = count; left > 0; left--) {
      conditions.add(condition(source));
    }
    return new Transaction(
        conditions, operations(source, parts, depth), operations(source, parts, depth));
  }

  /// Most lists of nested transactions are empty, and those take no memory.
  private static <T> List<T> listFor(int count) {
    return count == 0 ? List.of() : new ArrayList<>(Math.min(count, MAX_PRESIZED));
  }

  private static int count(ByteBuffer source, Parts parts) {
    int at = source.position();
    int count = source.getShort() & 0xffff;
    parts.left -= count;
    if (parts.left < 0) {
      throw new MalformedCommandException(
          "more than " + Limits.MAX_PARTS + " parts, including those at byte " + at);
    }
    return count;
  }

  private static Condition condition(ByteBuffer source) {
    int at = source.position();
    int code = source.get();
    boolean ofRange = (code & OF_RANGE) != 0;
    int subject = (code & ~OF_RANGE) - VALUE;
    int comparison = source.get() - 1;
    if (subject < 0
        || subject > COUNTERS.size()
        || comparison < 0
        || comparison >= COMPARISONS.size()) {
      throw new MalformedCommandException("unknown condition at byte " + at);
    }
    Comparison how = COMPARISONS.get(comparison);
    KeyRange range = ofRange ? range(source) : null;
    Bytes key = range == null ? key(source) : range.from();
    Condition each =
        subject == 0
            ? new Condition.OfValue(key, how, bytes(source, source.getInt()))
            : new Condition.OfCounter(key, COUNTERS.get(subject - 1), how, source.getLong());
    return range == null ? each : new Condition.OfRange(range, each);
  }

  private static List<Operation> operations(ByteBuffer source, Parts parts, int depth) {
    int count = count(source, parts);
    List<Operation> operations = listFor(count);
    for (int left = count; left > 0; left--) {
      int at = source.position();
      int length = source.getInt();
      operations.add(
          switch (length) {
            case GET -> new Operation.Get(key(source));
            case QUERY -> new Operation.Query(query(source));
            case DELETE_RANGE -> new Operation.DeleteRange(range(source));
            case TOUCH -> touch(source);
            case NESTED -> new Operation.Nested(transaction(source, parts, depth + 1));
            default -> write(Command.decode(bytes(source, length).unsafeArray()), at);
          });
    }
    return operations;
  }

  private static Operation touch(ByteBuffer source) {
    Bytes key = key(source);
    Expiry expiry = Expiry.decode(source.getLong());
    Limits.checkTtl(expiry);
    return new Operation.Touch(key, timeToLive(expiry));
  }

  private static Operation write(Command command, int at) {
    if (command.key().length() > 0 && command instanceof Command.Put put) {
      return new Operation.Put(put.key(), put.value(), timeToLive(put.expiry()));
    }
    if (command instanceof Command.Delete delete) {
      return new Operation.Delete(delete.key());
    }
    throw new MalformedCommandException(
        "an operation at byte " + at + " is not allowed in a transaction");
  }

  private static Optional<Duration> timeToLive(Expiry expiry) {
    return expiry instanceof Expiry.Never
        ? Optional.empty()
        : Optional.of(TimeToLive.ofMillis(expiry.encode()));
  }

  private static RangeQuery query(ByteBuffer source) {
    KeyRange keys = range(source);
    int limit = source.getInt();
    Content content = one(CONTENTS, source);
    Order order = one(ORDERS, source);
    boolean descending = bool(source);
    RangeQuery.Revisions changed =
        new RangeQuery.Revisions(
            source.getLong(), source.getLong(), source.getLong(), source.getLong());
    return new RangeQuery(
        keys, limit, 0, content, order, descending, changed, ReadPolicy.LINEARIZABLE);
  }

  private static boolean bool(ByteBuffer source) {
    byte value = source.get();
    if (value != 0 && value != 1) {
      throw new MalformedCommandException("invalid boolean before byte " + source.position());
    }
    return value == 1;
  }

  private static <T> T one(List<T> all, ByteBuffer source) {
    int number = source.get();
    if (number < 0 || number >= all.size()) {
      throw new MalformedCommandException("unknown enum value before byte " + source.position());
    }
    return all.get(number);
  }

  /// A range, which never has the empty key.
  private static KeyRange range(ByteBuffer source) {
    Bytes from = bytes(source, source.getShort() & 0xffff);
    return bool(source)
        ? KeyRange.of(from, bytes(source, source.getShort() & 0xffff))
        : KeyRange.from(from);
  }

  private static Bytes key(ByteBuffer source) {
    int at = source.position();
    int length = source.getShort() & 0xffff;
    if (length == 0) {
      throw new MalformedCommandException("empty key at byte " + at);
    }
    return bytes(source, length);
  }

  private static Bytes bytes(ByteBuffer source, int length) {
    if (length < 0 || length > source.remaining()) {
      throw new BufferUnderflowException();
    }
    byte[] copy = new byte[length];
    source.get(copy);
    return Bytes.wrap(copy);
  }
}
