package dengine.kv.access;

import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.KeyValue;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.Page;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.Role;
import dengine.api.Scan;
import dengine.api.Values;
import dengine.engine.spi.Capacity;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.SnapshotParts;
import dengine.kv.Command;
import dengine.kv.CompactCommand;
import dengine.kv.Footprint;
import dengine.kv.KeyValueStore;
import dengine.kv.Limits;
import dengine.kv.MalformedCommandException;
import dengine.kv.RangeCollector;
import dengine.kv.TransactionCommand;
import dengine.kv.VersionHistory;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.lease.LeaseCommand;
import dengine.kv.lease.LeaseTable;
import dengine.kv.lease.NumberedCommand;
import dengine.kv.watch.ChangeRecorder;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A store wrapper that enforces access control. It applies a caller's command only if the rules
/// permit it at the command's revision. All nodes have the same rules there, so they reach the same
/// decision. Commands without a caller come from the application and are always permitted.
///
/// The rules are kept in the wrapped store, see [AccessRules#KEY]. They become visible before any
/// data that was applied after them. A reader that reads the data first and the [#rules] second
/// therefore never serves data under a permission that was revoked before the data was written.
public final class GuardedStore implements KeyValueStore {

  /// Copying a larger command out of its wrapping costs more than waking a thread for it.
  private static final int LARGE_BYTES = 16 << 10;

  private static final byte[] MARKER =
      new Command.CompareAndSwap(
              AccessRules.KEY, Optional.empty(), Bytes.wrap(RulesCodec.encode(AccessRules.NONE)))
          .encode();

  private final KeyValueStore inner;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile AccessRules rules;
  private volatile boolean hasRules;
  private volatile boolean checksLeasesInLog;

  /// The store's revision when the current restore began; negative if there is none. Readers may
  /// see the snapshot's data before [#rules] is replaced.
  private volatile long restoringFrom = -1;

  /// Guards a store, which may have data already.
  public GuardedStore(KeyValueStore inner) {
    this.inner = inner;
    this.rules = readRules();
  }

  private AccessRules readRules() {
    byte[] encoded = inner.value(AccessRules.KEY);
    hasRules = encoded != null;
    return encoded == null ? AccessRules.NONE : RulesCodec.decode(encoded);
  }

  /// The encoded command that stores empty access rules unless there are rules already. Release
  /// 0.1.0 rejects any state with rules, so they mark a cluster that has left that release behind.
  public static byte[] marker() {
    return MARKER.clone();
  }

  /// The wrapped store.
  public KeyValueStore unguarded() {
    return inner;
  }

  /// Whether rules were ever written, even if they are empty.
  public boolean hasRules() {
    return hasRules;
  }

  /// The rules as of the last applied entry.
  public AccessRules rules() {
    long from = restoringFrom;
    // Never from the old state, which may be corrupt.
    return from >= 0 && inner.revision() != from ? readRules() : rules;
  }

  /// Registers a listener that runs after each change of the rules, on the applying thread, before
  /// the change is acknowledged.
  public void whenRulesChange(Runnable task) {
    listeners.add(task);
  }

  /// Checks lease permissions before a command is proposed, if the cluster version is too old to
  /// check them in the log. This uses the node's own state, which may be behind.
  ///
  /// @param command without its caller
  /// @throws dengine.api.PermissionDeniedException if the caller may not use one of its leases
  public void checkLeasesUntilUpgraded(Caller caller, byte[] command) {
    AccessRules current = rules();
    if (!checksLeasesInLog && !current.isAdministrator(caller)) {
      Optional<String> denied =
          LeasePermissions.missingFor(
              inner, current, new CallerCommand(caller, command), LeasePermissions.usedBy(command));
      if (denied.isPresent()) {
        throw current.refusal(caller, denied.get());
      }
    }
  }

  private void changed() {
    rules = readRules();
    listeners.forEach(Runnable::run);
  }

  @Override
  public void apply(Batch batch) {
    int size = batch.size();
    for (int i = 0; i < size; i++) {
      if (batch.isCommand(i) && concernsAccess(batch.command(i))) {
        applyGuarded(batch);
        return;
      }
    }
    inner.apply(batch);
  }

  private static boolean concernsAccess(byte[] command) {
    return CallerCommand.is(command) || changesRules(command);
  }

  /// Whether a command without a caller is about the empty key. Only those of single keys can be.
  private static boolean changesRules(byte[] command) {
    return command.length > 3
        && command[2] == 0
        && command[3] == 0
        && EncodedCommand.isOfOneKey(command[1]);
  }

  /// Applies the batch in parts that end with a change of the rules: what follows in the same batch
  /// is decided by the new ones.
  private void applyGuarded(Batch batch) {
    Part part = new Part(batch, 0);
    for (int i = 0; i < batch.size(); i++) {
      CallerCommand asked =
          batch.isCommand(i) && CallerCommand.is(batch.command(i))
              ? CallerCommand.decode(batch.command(i))
              : null;
      List<Long> leases = leasesToCheck(asked);
      if (part.size > 0
          && batch.isCommand(i)
          && (!leases.isEmpty() || endsLease(batch.command(i)))) {
        // The keys of a lease depend on the earlier entries.
        inner.apply(part);
        if (i >= batch.size()) {
          return; // the store has ended the batch
        }
        part = new Part(batch, i);
      }
      if (part.add(rules, asked, leases)) {
        inner.apply(part);
        if (i >= batch.size()) {
          return;
        }
        changed();
        part = new Part(batch, i + 1);
      }
    }
    if (part.size > 0) {
      inner.apply(part);
    }
  }

  private List<Long> leasesToCheck(@Nullable CallerCommand asked) {
    return asked != null && checksLeasesInLog && !rules.isAdministrator(asked.caller())
        ? LeasePermissions.usedBy(asked.command())
        : List.of();
  }

  private static boolean endsLease(byte[] command) {
    byte[] beginning = CallerCommand.beginning(command);
    return LeaseCommand.is(beginning) && LeaseCommand.endsOne(beginning);
  }

  /// Some entries of a batch, with the commands that are permitted, and without their callers.
  private final class Part implements Batch {

    private final Batch whole;
    private final int from;

    /// Null for an entry that is no command, or that was refused.
    private final List<byte @Nullable []> commands = new ArrayList<>();

    /// Who sent each request about leases: the answer has those keys that he may read.
    private final Map<Integer, Caller> askedAboutLeases = new HashMap<>();

    private int size;

    Part(Batch whole, int from) {
      this.whole = whole;
      this.from = from;
    }

    /// Adds the next entry.
    ///
    /// @param asked its command, if that has a caller
    /// @param leases those that the caller must be permitted to use
    /// @return whether it may change the rules
    boolean add(AccessRules rules, @Nullable CallerCommand asked, List<Long> leases) {
      int i = from + size;
      byte[] command = whole.isCommand(i) ? whole.command(i) : null;
      boolean changes = false;
      if (asked != null) {
        command = asked.command();
        Optional<String> refused =
            refusal(rules, asked)
                .or(() -> LeasePermissions.missingFor(inner, rules, asked, leases));
        if (refused.isPresent()) {
          whole.complete(i, rules.refusal(asked.caller(), refused.get()));
          command = null;
        } else if (LeaseCommand.is(command)) {
          askedAboutLeases.put(size, asked.caller());
        }
      }
      if (command != null && changesRules(command)) {
        Optional<String> fault = faultOfRules(command);
        if (fault.isPresent()) {
          whole.complete(i, new InvalidRequestException(fault.get()));
          command = null;
        } else {
          changes = true;
        }
      }
      commands.add(command);
      size++;
      return changes;
    }

    /// What is wrong with new rules. Malformed ones would stop every node.
    private static Optional<String> faultOfRules(byte[] encoded) {
      EncodedCommand command = new EncodedCommand();
      String fault = command.parse(encoded);
      if (fault != null) {
        return Optional.of(fault);
      }
      try {
        var unused = RulesCodec.decode(command.value().toByteArray());
        return Optional.empty();
      } catch (IllegalArgumentException malformed) {
        return Optional.of(String.valueOf(malformed.getMessage()));
      }
    }

    /// What the caller may not do; empty if it is permitted. Bytes that are no command are passed
    /// on: the store says what is wrong with them.
    private Optional<String> refusal(AccessRules rules, CallerCommand asked) {
      if (rules.isAdministrator(asked.caller())) {
        return Optional.empty();
      }
      try {
        byte[] plain = NumberedCommand.plain(asked.command());
        if (TransactionCommand.is(plain)) {
          return rules.forbidden(asked.caller(), TransactionCommand.decode(plain).transaction());
        }
        if (CompactCommand.is(asked.command())) {
          return Optional.of("compact the history: that requires the role " + Role.ADMIN);
        }
        if (LeaseCommand.is(asked.command())) {
          return forbidden(rules, asked.caller(), LeaseCommand.decode(asked.command()).request());
        }
      } catch (MalformedCommandException malformed) {
        return Optional.empty();
      }
      EncodedCommand command = new EncodedCommand();
      if (command.parse(NumberedCommand.plain(asked.command())) != null) {
        return Optional.empty();
      }
      if (command.keyLength == 0) {
        return Optional.of("change users and roles");
      }
      Bytes key = command.key();
      if (!rules.mayWrite(asked.caller(), key)) {
        return Optional.of("write " + key);
      }
      boolean swap =
          command.kind == EncodedCommand.SWAP_IF_ABSENT
              || command.kind == EncodedCommand.SWAP_IF_EQUAL;
      // Its result says whether the present value is the expected one.
      return swap && !rules.mayRead(asked.caller(), key)
          ? Optional.of("read " + key)
          : Optional.empty();
    }

    /// Every user may have leases; to end one takes the right to write all of its keys.
    private Optional<String> forbidden(AccessRules rules, Caller caller, LeaseRequest request) {
      if (!rules.knows(caller)) {
        return Optional.of("use leases");
      }
      return request instanceof LeaseRequest.Revoke(long id)
          ? LeasePermissions.missingToChange(inner, rules, caller, List.of(id))
          : Optional.empty();
    }

    @Override
    public int size() {
      return size;
    }

    @Override
    public long index(int i) {
      return whole.index(from + i);
    }

    @Override
    public long term(int i) {
      return whole.term(from + i);
    }

    @Override
    public long time(int i) {
      return whole.time(from + i);
    }

    @Override
    public boolean isCommand(int i) {
      return commands.get(i) != null;
    }

    @Override
    public byte[] command(int i) {
      byte[] command = commands.get(i);
      return command == null ? new byte[0] : command;
    }

    @Override
    public void complete(int i, Object result) {
      Caller asking = askedAboutLeases.get(i);
      whole.complete(
          from + i,
          asking != null && result instanceof List<?> leases
              ? leases.stream().map(one -> readable((LeaseStatus) one, asking)).toList()
              : result);
    }

    @Override
    public void endAfter(int i) {
      whole.endAfter(from + i);
      size = Math.min(size, whole.size() - from);
    }

    private LeaseStatus readable(LeaseStatus lease, Caller asking) {
      return new LeaseStatus(
          lease.id(),
          lease.timeToLive(),
          lease.remaining(),
          lease.keys().stream().filter(key -> rules.mayRead(asking, key)).toList());
    }
  }

  @Override
  public void restore(InputStream snapshot, long index, long term, long time) throws IOException {
    replaceState(() -> inner.restore(snapshot, index, term, time));
  }

  @Override
  public void restoreParts(SnapshotParts parts, long index, long term, long time)
      throws IOException {
    replaceState(() -> inner.restoreParts(parts, index, term, time));
  }

  private interface Restore {
    void run() throws IOException;
  }

  private void replaceState(Restore restore) throws IOException {
    restoringFrom = inner.revision();
    try {
      restore.run();
      changed();
    } finally {
      restoringFrom = -1;
    }
  }

  @Override
  public void restore(InputStream snapshot, long index, long time) throws IOException {
    restore(snapshot, index, 0, time);
  }

  @Override
  public boolean discard() {
    boolean done = inner.discard();
    rules = readRules();
    return done;
  }

  @Override
  public long growth(byte[] command) {
    return inner.growth(CallerCommand.plain(command));
  }

  /// Passes the command on with its caller, because removing that would copy every write.
  @Override
  public long bytesWritten(byte[] command) {
    return inner.bytesWritten(command);
  }

  @Override
  public long appliedIndex() {
    return inner.appliedIndex();
  }

  @Override
  public long appliedTerm() {
    return inner.appliedTerm();
  }

  @Override
  public long appliedTime() {
    return inner.appliedTime();
  }

  @Override
  public boolean belongsTo(MetaStore.Identity node, long incarnation) {
    return inner.belongsTo(node, incarnation);
  }

  @Override
  public boolean neverWaits() {
    return inner.neverWaits();
  }

  @Override
  public boolean mayTakeLong(byte[] command) {
    if (command.length > LARGE_BYTES) {
      return true;
    }
    byte[] plain = NumberedCommand.plain(CallerCommand.plain(command));
    return CommandCost.mayTakeLong(plain) || inner.mayTakeLong(plain);
  }

  @Override
  public long nextDeadline() {
    return inner.nextDeadline();
  }

  @Override
  public Capacity capacity() {
    return inner.capacity();
  }

  @Override
  public int newestVersion() {
    return inner.newestVersion();
  }

  @Override
  public int oldestVersion() {
    return inner.oldestVersion();
  }

  /// Release 0.2.0 knows every command of version 2, but reports version 1. It writes the [#marker]
  /// once no member runs 0.1.0, so a store with rules accepts all of those commands.
  @Override
  public int requiredVersion(byte[] command) {
    int required = inner.requiredVersion(command);
    return required == 2 && (hasRules || Arrays.equals(command, MARKER)) ? 1 : required;
  }

  @Override
  public void setVersion(int version) {
    checksLeasesInLog = version >= LeaseTable.PERMISSIONS_VERSION;
    inner.setVersion(version);
  }

  @Override
  public OptionalLong digest() {
    return inner.digest();
  }

  @Override
  public Optional<View> view() {
    return inner.view();
  }

  @Override
  public boolean writesParts() {
    return inner.writesParts();
  }

  @Override
  public boolean canRestore(String format) {
    return inner.canRestore(format);
  }

  @Override
  public Optional<Scrub> scrub() {
    return inner.scrub();
  }

  @Override
  public <T> @Nullable T withoutWaiting(Supplier<T> lookup) {
    return inner.withoutWaiting(lookup);
  }

  @Override
  public void onCorruption(Consumer<Throwable> report) {
    inner.onCorruption(report);
  }

  @Override
  public void onSnapshotOutdated(Runnable request) {
    inner.onSnapshotOutdated(request);
  }

  @Override
  public void close() {
    inner.close();
  }

  @Override
  public void tell(ChangeRecorder recorder) {
    inner.tell(recorder);
  }

  @Override
  public Limits limits() {
    return inner.limits();
  }

  @Override
  public long revision() {
    return inner.revision();
  }

  @Override
  public Footprint footprint() {
    return inner.footprint();
  }

  @Override
  public Optional<KeyValue> get(Bytes key) {
    return inner.get(key);
  }

  @Override
  public @Nullable KeyValue find(Bytes key) {
    return inner.find(key);
  }

  @Override
  public byte @Nullable [] value(Bytes key) {
    return inner.value(key);
  }

  @Override
  public long timeLeft(Bytes key) {
    return inner.timeLeft(key);
  }

  @Override
  public @Nullable Entry entry(Bytes key) {
    return inner.entry(key);
  }

  @Override
  public RangeResult query(RangeQuery query) {
    return inner.query(query);
  }

  @Override
  public RangeResult collect(RangeCollector collector) {
    return inner.collect(collector);
  }

  @Override
  public List<LeaseStatus> leases() {
    return inner.leases();
  }

  @Override
  public int leaseCount() {
    return inner.leaseCount();
  }

  @Override
  public Optional<LeaseTable.Stored> leaseTimes(long id) {
    return inner.leaseTimes(id);
  }

  @Override
  public Optional<Bytes> firstKeyOfLease(long id, Bytes from) {
    return inner.firstKeyOfLease(id, from);
  }

  @Override
  public int keysOfLease(long id) {
    return inner.keysOfLease(id);
  }

  @Override
  public Optional<LeaseStatus> lease(long id) {
    return inner.lease(id);
  }

  @Override
  public void setMemoryBudget(MemoryBudget budget) {
    inner.setMemoryBudget(budget);
  }

  @Override
  public MemoryBudget memoryBudget() {
    return inner.memoryBudget();
  }

  @Override
  public void keepHistory(VersionHistory versions) {
    inner.keepHistory(versions);
  }

  @Override
  public VersionHistory history() {
    return inner.history();
  }

  @Override
  public Values getMany(List<Bytes> keys) {
    return inner.getMany(keys);
  }

  @Override
  public Page scan(Scan scan) {
    return inner.scan(scan);
  }

  @Override
  public void defragment(Runnable takeSnapshot) {
    inner.defragment(takeSnapshot);
  }

  @Override
  public void defragment() {
    inner.defragment();
  }

  @Override
  public long stateHash() {
    return inner.stateHash();
  }

  /// The name of the wrapped store, which messages to users contain.
  @Override
  public String toString() {
    return inner.toString();
  }
}
