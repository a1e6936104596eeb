package dengine.tables;

import dengine.api.ClusterVersionException;
import dengine.api.InvalidRequestException;
import dengine.api.OutcomeUnknownException;
import dengine.api.service.ServiceFailedException;
import dengine.kv.request.Futures;
import dengine.kv.rows.RowSpace;
import dengine.kv.rows.RowView;
import dengine.machine.service.Outcome;
import dengine.tables.runner.Payload;
import dengine.tables.schema.Schema;
import dengine.tables.state.Keys;
import dengine.tables.state.RowReader;
import dengine.tables.state.StoredRows;
import dengine.tables.stored.StoredTables;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;

/// Takes an operator's requests to any stored service, whether this node runs it or not. It checks
/// no permissions. Its futures complete on threads that must not be blocked. Thread-safe.
public final class DataTools {

  /// Takes a request to the leader's runner.
  interface Sender {
    CompletableFuture<Outcome> submit(String service, Payload payload, Duration deadline);
  }

  private final TableServices.Setup setup;
  private final Sender sender;
  private final LongAdder changedRows = new LongAdder();

  DataTools(TableServices.Setup setup, Sender sender) {
    this.setup = setup;
    this.sender = sender;
  }

  /// The number of rows that have been changed through this node.
  public LongAdder changedRows() {
    return changedRows;
  }

  /// Drops the old results and the consumed events of all stored services. Returns what it had to
  /// keep, one sentence each.
  ///
  /// @param deadline of each of its steps
  public CompletableFuture<List<String>> purge(Duration deadline) {
    return whenCurrent(() -> new Purge(this, services(), deadline).start(), deadline);
  }

  /// Takes a request to the runner of a stored service.
  public CompletableFuture<Outcome> submit(String service, Payload payload, Duration deadline) {
    return whenCurrent(
        () -> {
          List<String> stored = services();
          if (!stored.contains(service)) {
            throw new InvalidRequestException(
                "the cluster stores no such service with tables, only " + stored);
          }
          var version = setup.node().committedMembership().membership().version();
          if (version.stateMachine() < RowSpace.INDEX_VERSION) {
            throw new ClusterVersionException(
                ("cluster version %s is too old for the data tools; start and upgrade all members,"
                        + " and run `dengine upgrade` if the upgrade is held back")
                    .formatted(version));
          }
          return sender.submit(service, payload, deadline);
        },
        deadline);
  }

  /// Continues on a thread that may wait for the disk, once this node's store is up to date.
  <T> CompletableFuture<T> whenCurrent(Supplier<CompletableFuture<T>> next, Duration deadline) {
    return Futures.then(
        setup.reads().catchUp(deadline),
        unused -> {
          CompletableFuture<T> result = new CompletableFuture<>();
          setup.node().executeCallback(() -> Futures.pass(result, next));
          return result;
        });
  }

  /// The services in this node's store as it is.
  List<String> services() {
    if (setup.store().newestVersion() < RowSpace.VERSION) {
      return List.of();
    }
    try (RowView view = setup.store().rows()) {
      return StoredTables.services(view);
    }
  }

  Schema schemaOf(String service) {
    return stored(service, rows -> Schema.decode(rows.get(Keys.of(Keys.SCHEMA))));
  }

  <T> T stored(String service, Function<RowReader, T> read) {
    try (StoredRows rows = new StoredRows(service)) {
      return read.apply(rows.open(setup.store().rows()));
    }
  }

  /// Reads a result.
  public interface Decoder<T> {
    T decode(byte[] bytes) throws IOException;
  }

  /// Decodes the result of a request, or throws why there is none.
  public static <T> T resultOf(Outcome outcome, Decoder<T> decoder) {
    try {
      return switch (outcome) {
        case Outcome.Encoded(byte[] bytes) -> decoder.decode(bytes);
        case Outcome.Rejected why -> throw new InvalidRequestException(why.message());
        case Outcome.Failed failed ->
            throw new ServiceFailedException(failed.message(), failed.cause());
        default ->
            throw new OutcomeUnknownException(
                "the request has run, but the cluster has dropped its outcome");
      };
    } catch (IOException malformed) {
      throw new OutcomeUnknownException("the leader's response is malformed", malformed);
    }
  }
}
