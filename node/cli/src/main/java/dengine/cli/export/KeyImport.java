package dengine.cli.export;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.Condition;
import dengine.api.Condition.Comparison;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.Operation;
import dengine.api.OutcomeUnknownException;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.spi.AsyncCalls;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.output.Json;
import dengine.kv.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Writes keys to a running cluster, in batches. Not thread-safe.
public final class KeyImport {
  /// Small enough for one request.
  private static final int BATCH_BYTES = 1 << 19;

  /// How often the import looks for leases that are due for renewal.
  private static final Duration RENEWAL = Duration.ofMillis(500);
  private static final int MAX_GRANT_ATTEMPTS = 3;

  /// The keys to import.
  ///
  /// @param reader passes every key to its argument
  /// @param uniqueLeaseIds whether a lease with the same id in the target is the same lease. This
  ///     holds for etcd's ids, but an export may have ids that were chosen by hand
  public record Source(int size, Consumer<Consumer<KeyRecord>> reader, boolean uniqueLeaseIds) {}

  private final Client client;
  private final Source source;
  private final boolean replace;
  private final Consumer<String> warnings;

  /// A lease in the target.
  ///
  /// @param dueAt when to renew it, as a reading of [System#nanoTime]
  private record Granted(long id, Duration ttl, long dueAt) {}

  /// By their ids in the source. Several threads add to it.
  private final Map<Long, Granted> granted = new ConcurrentHashMap<>();

  /// The keys that are written next. Either all of them have a lease, or none has.
  private final List<KeyRecord> batch = new ArrayList<>();

  private long renewedAt = System.nanoTime();
  private int bytes;
  private int keys;

  /// Prepares an import that either replaces existing keys or stops at the first one.
  public KeyImport(Client client, Source source, boolean replace, Consumer<String> warnings) {
    this.client = client;
    this.source = source;
    this.replace = replace;
    this.warnings = warnings;
  }

  /// Imports all keys, and returns the numbers of keys and leases for printing.
  public Map<String, @Nullable Object> run() {
    try {
      copyAll();
      return Json.object("keys", keys, "leases", granted.size());
    } catch (DEngineException failure) {
      if (keys == 0 && granted.isEmpty() && !(failure instanceof InvalidRequestException)) {
        throw failure;
      }
      // The exit codes of such failures would say that nothing was changed.
      String why = position() + failure.getMessage();
      if (failure instanceof OutcomeUnknownException) {
        throw new CommandException(
            ExitCode.OUTCOME_UNKNOWN,
            "%s; at least %s of %s keys were copied. Resume with --replace"
                .formatted(why, keys, source.size()));
      }
      throw keys == 0
          ? new CommandException(ExitCode.NEGATIVE, why + "; no key was copied")
          : unfinished(why, "After fixing the problem, resume with");
    }
  }

  private String position() {
    if (batch.isEmpty()) {
      return "";
    }
    String others = batch.size() == 1 ? "" : " and the next " + (batch.size() - 1);
    return "stopped at the key " + batch.getFirst().key() + others + ": ";
  }

  private CommandException unfinished(String why, String remedy) {
    return new CommandException(
        ExitCode.NEGATIVE,
        "%s; %s of %s keys were copied. %s --replace".formatted(why, keys, source.size(), remedy));
  }

  private void copyAll() {
    List<KeyRecord> leased = new ArrayList<>();
    source
        .reader()
        .accept(
            found -> {
              if (found.lease() != 0) {
                leased.add(found);
              } else {
                add(found);
              }
            });
    write();
    // Locks and elections go by the revisions at which such keys were created.
    leased.sort(Comparator.comparingLong(KeyRecord::createRevision));
    leased.forEach(this::add);
    write();
    renew(granted.values().stream());
  }

  private void add(KeyRecord found) {
    int size = 2 * found.key().length() + found.value().length(); // the condition repeats the key
    if (batch.size() == Limits.MOST_OPERATIONS || bytes + size > BATCH_BYTES) {
      write();
    }
    batch.add(found);
    bytes += size;
  }

  private void write() {
    if (!batch.isEmpty() && batch.getFirst().lease() == 0) {
      commit(batch);
      copied(batch.size());
    } else if (!batch.isEmpty()) {
      grantLeases();
      while (!batch.isEmpty()) {
        writeInOrder();
        renewThoseDue();
      }
    }
    bytes = 0;
  }

  private void copied(int count) {
    keys += count;
    batch.subList(0, count).clear();
  }

  /// Gives each key its own revision, without waiting for one write after the other. Writes in
  /// flight may overtake each other, so each requires that the previous key has been written. The
  /// keys from the first one that fails stay in the batch.
  private void writeInOrder() {
    long first = commit(batch.subList(0, 1));
    List<CompletableFuture<TransactionResult>> writes = new ArrayList<>();
    for (int i = 1; i < batch.size(); i++) {
      Bytes previous = batch.get(i - 1).key();
      Condition isNext = Condition.modRevision(previous, Comparison.GREATER, first - 1);
      writes.add(client.async().commit(transaction(batch.subList(i, i + 1), List.of(isNext))));
    }
    copied(1);
    // No write may still be in flight when its key is sent again, or the import ends.
    writes.forEach(write -> write.exceptionally(_ -> null).join());
    for (int i = 0; i < writes.size() && AsyncCalls.await(writes.get(i)).succeeded(); i++) {
      copied(1);
    }
  }

  /// Keeps the leases alive during the import, because their holders have not connected yet.
  private void renewThoseDue() {
    long now = System.nanoTime();
    if (now - renewedAt > RENEWAL.toNanos()) {
      List<Granted> due = new ArrayList<>();
      granted.replaceAll(
          (_, lease) -> {
            if (now - lease.dueAt < 0) {
              return lease;
            }
            due.add(lease);
            return new Granted(lease.id, lease.ttl, now + lease.ttl.toNanos() / 4);
          });
      renew(due.stream());
      renewedAt = System.nanoTime();
    }
  }

  private void renew(Stream<Granted> leases) {
    leases
        .map(Granted::id)
        .gather(Gatherers.windowFixed(LeaseRequest.MOST_RENEWED))
        .forEach(some -> AsyncCalls.await(client.async().lease(new LeaseRequest.Renew(some))));
  }

  /// Grants the batch's new leases, all at the same time. They are due at once, because one that
  /// the target already had may be about to expire.
  private void grantLeases() {
    Set<Long> seen = new HashSet<>();
    var _ =
        batch.stream()
            .filter(found -> !granted.containsKey(found.lease()) && seen.add(found.lease()))
            .gather(Gatherers.mapConcurrent(batch.size(), this::grant))
            .toList();
  }

  private Granted grant(KeyRecord found) {
    Granted lease = new Granted(leaseFor(found), found.ttl(), System.nanoTime());
    granted.put(found.lease(), lease);
    return lease;
  }

  /// Keeps the id, so that the holder can still renew it, unless an unrelated lease has that id.
  ///
  /// The client does not retry a grant with a chosen id, so a stall of a few seconds leaves its
  /// outcome unknown, whatever the timeout. A retry is rejected if that grant has arrived late.
  private long leaseFor(KeyRecord found) {
    Optional<LeaseStatus> existing = client.leases().status(found.lease());
    // An interrupted import leaves the leases of its last batch without keys.
    boolean mayHaveGranted = replace && existing.isPresent();
    for (int attempt = 1; existing.isEmpty(); attempt++) {
      try {
        return client.leases().grant(found.lease(), found.ttl()).id();
      } catch (OutcomeUnknownException | InvalidRequestException failure) {
        boolean unknown = failure instanceof OutcomeUnknownException;
        mayHaveGranted |= unknown;
        existing = client.leases().status(found.lease());
        if (existing.isEmpty() && (!unknown || attempt == MAX_GRANT_ATTEMPTS)) {
          throw failure;
        }
      }
    }
    if (isSameLease(existing.get(), found, mayHaveGranted)) {
      return found.lease();
    }
    long id = client.leases().grant(found.ttl()).id();
    warnings.accept(
        ("lease %x is in use in this cluster, so its keys get lease %x. Restart its holder, because"
                + " renewing the old id does not keep these keys alive")
            .formatted(found.lease(), id));
    return id;
  }

  /// Whether a lease in the target is the source's lease, and not another one with the same id.
  private boolean isSameLease(LeaseStatus existing, KeyRecord found, boolean mayHaveGranted) {
    boolean generated = found.lease() > 1L << 32; // such ids are random, so they do not collide
    boolean ownGrant = mayHaveGranted && existing.keys().isEmpty();
    return source.uniqueLeaseIds()
        || existing.keys().contains(found.key())
        || ((generated || ownGrant) && existing.timeToLive().equals(found.ttl()));
  }

  /// Writes keys atomically, and returns their revision.
  private long commit(List<KeyRecord> some) {
    TransactionResult result = client.commit(transaction(some, List.of()));
    if (!result.succeeded()) {
      String existing =
          some.stream()
              .map(KeyRecord::key)
              .filter(key -> client.get(key).isPresent())
              .findFirst()
              .map(key -> "the key " + key)
              .orElse("a key");
      throw unfinished(
          "the cluster already has " + existing,
          "To replace existing keys, or to resume an interrupted import, use");
    }
    return result.revision();
  }

  private Transaction transaction(List<KeyRecord> some, List<Condition> required) {
    List<Condition> conditions = new ArrayList<>(required);
    List<Operation> puts = new ArrayList<>();
    for (KeyRecord found : some) {
      Granted lease = granted.get(found.lease());
      Duration ttl = lease == null ? found.ttl() : TimeToLive.of(lease.id);
      Optional<Duration> expiry = ttl.isZero() ? Optional.empty() : Optional.of(ttl);
      puts.add(new Operation.Put(found.key(), found.value(), expiry));
      if (!replace) {
        conditions.add(Condition.absent(found.key()));
      }
    }
    return new Transaction(conditions, puts, List.of());
  }
}
