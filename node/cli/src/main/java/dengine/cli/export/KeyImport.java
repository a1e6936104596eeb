package dengine.cli.export;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.Condition;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.Operation;
import dengine.api.OutcomeUnknownException;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.output.Json;
import dengine.kv.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/// Writes keys to a running cluster, in batches that are each atomic. Not thread-safe.
public final class KeyImport {
  /// Small enough for one request.
  private static final int BATCH_BYTES = 1 << 19;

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

  /// Maps lease ids in the source to those in the target.
  private final Map<Long, Long> granted = new TreeMap<>();

  private final List<Operation> operations = new ArrayList<>();
  private final List<Condition> conditions = new ArrayList<>();
  private final List<Bytes> names = new ArrayList<>();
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
      String why = batch() + failure.getMessage();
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

  private String batch() {
    if (names.isEmpty()) {
      return "";
    }
    String others = names.size() == 1 ? "" : " and the next " + (names.size() - 1);
    return "stopped at the key " + names.getFirst() + others + ": ";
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
    for (KeyRecord found : leased) {
      add(found);
      write();
      if (System.nanoTime() - renewedAt > RENEWAL.toNanos()) {
        renew();
      }
    }
    renew();
  }

  /// Keeps the leases alive during the import, because their holders have not connected yet.
  private void renew() {
    for (List<Long> some :
        granted.values().stream()
            .gather(Gatherers.windowFixed(LeaseRequest.MOST_RENEWED))
            .toList()) {
      try {
        var _ = client.async().lease(new LeaseRequest.Renew(some)).join();
      } catch (CompletionException failure) {
        throw failure.getCause() instanceof DEngineException known ? known : failure;
      }
    }
    renewedAt = System.nanoTime();
  }

  private void add(KeyRecord found) {
    Bytes key = found.key();
    int size = 2 * key.length() + found.value().length(); // the condition repeats the key
    if (operations.size() == Limits.MOST_OPERATIONS || bytes + size > BATCH_BYTES) {
      write();
    }
    Duration ttl =
        found.lease() == 0
            ? found.ttl()
            : TimeToLive.of(granted.computeIfAbsent(found.lease(), _ -> leaseFor(found)));
    operations.add(
        ttl.isZero() ? Operation.put(key, found.value()) : Operation.put(key, found.value(), ttl));
    names.add(key);
    if (!replace) {
      conditions.add(Condition.absent(key));
    }
    bytes += size;
  }

  /// Keeps the id, so that the holder can still renew it, unless an unrelated lease has that id.
  ///
  /// The client does not retry a grant with a chosen id, so a stall of a few seconds leaves its
  /// outcome unknown, whatever the timeout. A retry is rejected if that grant has arrived late.
  private long leaseFor(KeyRecord found) {
    Optional<LeaseStatus> existing = client.leases().status(found.lease());
    boolean mayHaveGranted = false;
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

  private void write() {
    if (!operations.isEmpty()
        && !client.commit(new Transaction(conditions, operations, List.of())).succeeded()) {
      String existing =
          names.stream()
              .filter(key -> client.get(key).isPresent())
              .findFirst()
              .map(key -> "the key " + key)
              .orElse("a key");
      throw unfinished(
          "the cluster already has " + existing,
          "To replace existing keys, or to resume an interrupted import, use");
    }
    keys += operations.size();
    operations.clear();
    conditions.clear();
    names.clear();
    bytes = 0;
  }
}
