package dengine.tables.tools;

import dengine.api.ClusterUnavailableException;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.RateLimitedException;
import dengine.api.service.ChangePage;
import dengine.engine.Node;
import dengine.kv.request.Futures;
import dengine.tables.HostNode;
import dengine.tables.runner.ChangeRecord;
import dengine.tables.schema.Schema;
import dengine.tables.transaction.Keys;
import dengine.tables.transaction.RowReader;
import dengine.tables.untyped.StoredTable;
import dengine.tables.untyped.StoredTables;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves the mirrors of all services in a node's store, embedded and remote ones alike. It keeps
/// nothing for a mirror between two requests. Thread-safe.
public final class Mirrors {

  /// How long a request waits for a change.
  private static final Duration WAIT = Duration.ofSeconds(2);

  private static final int PAGE_BYTES = 1 << 20;

  /// Each may hold a page of a few MiB.
  private static final int MAX_REQUESTS = 16;

  /// A mirror that has caught up waits this long for more changes. With a page for each batch, it
  /// would take CPU time from the commands.
  private static final Duration LINGER = Duration.ofMillis(10);

  /// One that lags by more does not.
  private static final long MAX_LINGERING_BYTES = 256 << 10;

  /// What a mirror asks for.
  ///
  /// @param position empty for a new mirror
  /// @param tables empty for all
  /// @param requirePermission throws unless the caller may read a table
  /// @param longestWait after this time, the page is empty
  /// @param pageBytes a page ends with the transaction or the row that brings it to this size
  public record Request(
      String position,
      List<String> tables,
      Consumer<String> requirePermission,
      Duration longestWait,
      int pageBytes) {

    /// With the standard limits. Only tests use others.
    public Request(String position, List<String> tables, Consumer<String> requirePermission) {
      this(position, tables, requirePermission, WAIT, PAGE_BYTES);
    }
  }

  /// What this node has done for the mirrors of one service.
  public static final class Usage {
    public final LongAdder rows = new LongAdder();
    public final LongAdder restarts = new LongAdder();

    /// How far the latest request was behind.
    public volatile long lagBytes;

    /// Decoding the schema for each page would take longer than reading most pages.
    private volatile @Nullable Decoded decoded;
  }

  @SuppressWarnings("ArrayRecordComponent") // it is never compared
  private record Decoded(
      byte @Nullable [] schema, byte @Nullable [] details, StoredTables tables) {}

  private final HostNode host;
  private final Semaphore slots = new Semaphore(MAX_REQUESTS);
  private final Map<String, Usage> usage = new ConcurrentHashMap<>();

  Mirrors(HostNode host) {
    this.host = host;
  }

  /// The counters of a service that exists.
  public Usage usageOf(String service) {
    return usage.computeIfAbsent(service, unused -> new Usage());
  }

  /// Reads a page once there is something to read. It begins as a linearizable read, because only
  /// then does a position that this node lacks prove that the mirror must start over.
  ///
  /// @param isDeclared whether this node's release has the service, and mirrors it
  CompletableFuture<ChangePage> next(
      String service, boolean isDeclared, Request request, Duration deadline) {
    request.tables.forEach(request.requirePermission);
    var from = request.position.isEmpty() ? null : MirrorPosition.parse(request.position);
    if (!slots.tryAcquire()) {
      throw new RateLimitedException(
          "this node serves %d mirrors already; use another node".formatted(MAX_REQUESTS), WAIT);
    }
    var call = new Call(service, isDeclared, request, from);
    CompletableFuture<ChangePage> read = new CompletableFuture<>();
    CompletableFuture<ChangePage> page = new CompletableFuture<>();
    Futures.pass(read, () -> host.whenCurrent(call::start, deadline));
    var unused =
        read.whenComplete(
            (value, failure) -> {
              slots.release(); // first, because the mirror asks for its next page at once
              if (failure == null) {
                page.complete(value);
              } else {
                page.completeExceptionally(failure);
              }
            });
    return page;
  }

  /// One request. Each attempt starts the next, so only one thread uses it at a time.
  private final class Call {
    private final String service;
    private final boolean isDeclared;
    private final Request request;
    private final @Nullable MirrorPosition from;
    private final CompletableFuture<ChangePage> result = new CompletableFuture<>();
    private final Node node = host.node();
    private final long due;
    private boolean hasLingered;

    /// Whether the last attempt has seen changes.
    private boolean isBehind;

    Call(String service, boolean isDeclared, Request request, @Nullable MirrorPosition from) {
      this.service = service;
      this.isDeclared = isDeclared;
      this.request = request;
      this.from = from;
      this.due = node.clock().nanoTime() + request.longestWait.toNanos();
    }

    CompletableFuture<ChangePage> start() {
      attempt();
      return result;
    }

    private void attempt() {
      try {
        long revision = host.store().revision();
        Duration left = Duration.ofNanos(due - node.clock().nanoTime());
        Optional<ChangePage> page =
            host.stored(service, rows -> read(rows, revision, left.isPositive()));
        if (page.isPresent()) {
          result.complete(page.get());
        } else if (isBehind) {
          linger();
        } else {
          node.awaitApplied(revision + 1, left, (unused, timeout) -> linger());
        }
      } catch (RuntimeException | Error failure) {
        result.completeExceptionally(failure);
      }
    }

    private void linger() {
      hasLingered = true;
      long end = node.clock().nanoTime() + LINGER.toNanos();
      // No entry has this index, so the wait ends by the node's clock, or when the node stops.
      node.awaitApplied(
          Long.MAX_VALUE,
          LINGER,
          (unused, failure) -> {
            if (node.clock().nanoTime() - end >= 0) {
              node.executeCallback(this::attempt);
            } else {
              String why = "node " + node.id() + " cannot wait for changes; use another node";
              result.completeExceptionally(new ClusterUnavailableException(why));
            }
          });
    }

    private Optional<ChangePage> read(RowReader rows, long revision, boolean mayWait) {
      ChangeRecord newest = ChangeRecord.newest(rows);
      if (newest == null || !newest.isMirrored()) {
        if (isDeclared && mayWait) {
          return Optional.empty(); // a new leader may be about to begin
        }
        throw notMirrored(rows);
      }
      Usage counters = usageOf(service);
      var reader = new MirrorPage(rows, newest, select(tablesOf(rows, counters)), request);
      reader.seek(from, revision);
      long lag = reader.lagBytes();
      isBehind = lag > 0;
      boolean isWorthIt = lag > (hasLingered ? 0 : MAX_LINGERING_BYTES);
      if (mayWait && reader.isConsistent() && !isWorthIt) {
        return Optional.empty();
      }
      ChangePage page = reader.read();
      counters.lagBytes = lag;
      counters.rows.add(page.rows().size());
      counters.restarts.add(from != null && page.startOver().isPresent() ? 1 : 0);
      return Optional.of(page);
    }

    private DEngineException notMirrored(RowReader rows) {
      if (isDeclared) {
        return new ClusterUnavailableException(
            "the service is not mirrored yet; that needs a leader whose release declares"
                + " mirrored(), and cluster version 3.10 (see `dengine upgrade`)");
      }
      byte[] stored = rows.get(Keys.of(Keys.SCHEMA));
      if (stored == null) {
        return new InvalidRequestException(
            "the cluster has no tables of a service " + service + "; see `dengine service list`");
      }
      Schema schema = Schema.decode(stored);
      return new InvalidRequestException(
          schema.isDropping() || schema.isDropped()
              ? "an operator has dropped the service, so it has no rows to mirror"
              : "the service is not mirrored; add mirrored() to its definition, and deploy that"
                  + " release on all nodes");
    }

    private List<StoredTable> select(StoredTables stored) {
      List<StoredTable> tables =
          request.tables.isEmpty()
              ? stored.all().stream().filter(it -> !stored.isRemoved(it.storedName())).toList()
              : request.tables.stream().map(stored::named).toList();
      tables.forEach(table -> request.requirePermission.accept(table.name()));
      return tables;
    }
  }

  private static StoredTables tablesOf(RowReader rows, Usage service) {
    byte[] schema = rows.get(Keys.of(Keys.SCHEMA));
    byte[] details = rows.get(StoredTables.detailsKey());
    Decoded last = service.decoded;
    if (last == null
        || !Arrays.equals(last.schema, schema)
        || !Arrays.equals(last.details, details)) {
      last = new Decoded(schema, details, StoredTables.read(rows));
      service.decoded = last;
    }
    return last.tables;
  }
}
