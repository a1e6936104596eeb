package dengine.cli.export;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.LeaseStatus;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.spi.AsyncCalls;
import dengine.cli.kv.KeyPages;
import dengine.cli.output.Encoding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Gatherers;

/// Reads a range of keys page by page at one revision, and looks up their TTLs. Not thread-safe.
final class KeyExport {
  private static final int PAGE_KEYS = 10_000;
  private static final int BATCH_KEYS = 500;
  private static final int MAX_ATTEMPTS = 3;

  private final Client client;
  private final boolean allowInconsistent;
  private final Consumer<String> warnings;
  private final Map<Long, Optional<Duration>> leaseTtls = new HashMap<>();
  private long count;
  private boolean hasWarned;

  KeyExport(Client client, boolean allowInconsistent, Consumer<String> warnings) {
    this.client = client;
    this.allowInconsistent = allowInconsistent;
    this.warnings = warnings;
  }

  /// Passes the keys to `sink` in ascending order, and returns their number.
  long run(KeyRange keys, boolean withTtl, Consumer<List<KeyRecord>> sink) {
    new KeyPages(client, RangeQuery.of(keys), Long.MAX_VALUE)
        .forEach(page -> export(page, withTtl, sink), this::onInconsistency);
    return count;
  }

  private void export(List<Entry> page, boolean withTtl, Consumer<List<KeyRecord>> sink) {
    for (List<Entry> batch : page.stream().gather(Gatherers.windowFixed(BATCH_KEYS)).toList()) {
      List<KeyRecord> records =
          withTtl ? withTtls(batch) : batch.stream().map(KeyExport::permanent).toList();
      sink.accept(records);
      count += records.size();
    }
  }

  private void onInconsistency(String why) {
    if (!allowInconsistent) {
      throw KeyPages.inconsistent(
          why, "or pass --allow-inconsistent if one revision is not needed");
    }
    if (!hasWarned) {
      hasWarned = true;
      warnings.accept(why + ", so the remaining keys are read at later revisions");
    }
  }

  private static KeyRecord permanent(Entry entry) {
    return new KeyRecord(entry.key(), entry.value(), Duration.ZERO, 0, 0);
  }

  private List<KeyRecord> withTtls(List<Entry> batch) {
    if (count == 0) {
      // On an idle cluster, the time of the last log entry may be long ago. This writes one.
      var _ = client.timeLeft(batch.getFirst().key());
    }
    Map<Bytes, Duration> own = ownTtls(batch);
    List<KeyRecord> records = new ArrayList<>();
    for (Entry entry : batch) {
      Duration ttl =
          entry.lease() == 0
              ? own.get(entry.key())
              : leaseTtls.computeIfAbsent(entry.lease(), this::leaseTtl).orElse(null);
      if (ttl == null) {
        warnings.accept(
            "skipped "
                + Encoding.UTF8.cell(entry.key())
                + ", which expired or was deleted during the export");
      } else {
        long created = entry.keyValue().createRevision();
        records.add(new KeyRecord(entry.key(), entry.value(), ttl, entry.lease(), created));
      }
    }
    return records;
  }

  private Optional<Duration> leaseTtl(long id) {
    return client.leases().status(id).map(LeaseStatus::timeToLive);
  }

  /// Returns the time that each key without a lease has left: zero if it is permanent, nothing if
  /// it is gone.
  ///
  /// The cluster gives the same response in both cases. A key therefore only counts as permanent if
  /// it existed before and after the lookup; otherwise an expired lock would be imported for good.
  private Map<Bytes, Duration> ownTtls(List<Entry> entries) {
    Map<Bytes, Duration> ttls = new HashMap<>();
    List<Entry> pending = entries;
    for (int attempt = 0; attempt < MAX_ATTEMPTS && !pending.isEmpty(); attempt++) {
      Map<Bytes, Duration> left = lookUp(pending);
      if (attempt == 0) {
        pending = pending.stream().filter(one -> one.lease() == 0).toList();
      }
      Map<Bytes, Entry> current = pending.isEmpty() ? Map.of() : reread(pending);
      List<Entry> recreated = new ArrayList<>();
      for (Entry entry : pending) {
        KeyValue before = entry.keyValue();
        Entry after = current.get(before.key());
        if (attempt == 0
            && after != null
            && after.keyValue().modRevision() != before.modRevision()) {
          warnings.accept(
              Encoding.UTF8.cell(before.key())
                  + " changed during the export, so its TTL may be newer than its value");
        }
        if (left.containsKey(before.key())) {
          ttls.put(before.key(), left.get(before.key()));
        } else if (after != null && after.keyValue().createRevision() == before.createRevision()) {
          ttls.put(before.key(), Duration.ZERO);
        } else if (after != null) {
          recreated.add(after);
        }
      }
      pending = recreated;
    }
    return ttls;
  }

  /// Returns the TTLs of the keys that expire, and notes those of their leases.
  private Map<Bytes, Duration> lookUp(List<Entry> sorted) {
    Map<Bytes, Duration> ttls = new HashMap<>();
    try {
      for (LeaseStatus found : AsyncCalls.await(client.async().expiringKeys(range(sorted)))) {
        ttls.put(found.keys().getFirst(), found.timeToLive());
        if (found.id() != 0) {
          leaseTtls.putIfAbsent(found.id(), Optional.of(found.timeToLive()));
        }
      }
    } catch (InvalidRequestException rejected) {
      // The node is of release 0.8.0, or the range has grown too large for one response.
      Map<Bytes, CompletableFuture<Optional<Duration>>> lookups = new HashMap<>();
      sorted.forEach(entry -> lookups.put(entry.key(), client.async().timeLeft(entry.key())));
      lookups.forEach(
          (key, lookup) -> AsyncCalls.await(lookup).ifPresent(left -> ttls.put(key, left)));
    }
    return ttls;
  }

  private static KeyRange range(List<Entry> sorted) {
    return new KeyRange(sorted.getFirst().key(), KeyRange.only(sorted.getLast().key()).to());
  }

  private Map<Bytes, Entry> reread(List<Entry> sorted) {
    Map<Bytes, Entry> current = new HashMap<>();
    Optional<RangeQuery> next =
        Optional.of(RangeQuery.of(range(sorted)).keysOnly().limit(PAGE_KEYS));
    while (next.isPresent()) {
      RangeResult page = client.query(next.get().at(0));
      page.entries().forEach(entry -> current.put(entry.key(), entry));
      next = next.get().after(page);
    }
    return current;
  }
}
