package dengine.tables;

import dengine.api.ClusterVersionException;
import dengine.api.InvalidRequestException;
import dengine.api.OutcomeUnknownException;
import dengine.api.service.ServiceFailedException;
import dengine.kv.request.Futures;
import dengine.kv.rows.RowSpace;
import dengine.kv.rows.RowView;
import dengine.machine.service.Outcome;
import dengine.machine.typed.FailureLog;
import dengine.proto.v1.ChangeRowsRequest;
import dengine.proto.v1.ChangeRowsResponse;
import dengine.proto.v1.DropRequest;
import dengine.proto.v1.DropResponse;
import dengine.proto.v1.PauseResponse;
import dengine.proto.v1.RowFault;
import dengine.tables.runner.Payload;
import dengine.tables.schema.Schema;
import dengine.tables.state.CallRows;
import dengine.tables.state.Keys;
import dengine.tables.state.RowReader;
import dengine.tables.state.StoredRows;
import dengine.tables.stored.StoredTables;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;

/// Changes the data of any stored service for an operator, whether this node runs it or not; see
/// `data_tools.proto`. It checks no permissions. Its futures complete on threads that must not be
/// blocked. Thread-safe.
public final class DataTools {
  private static final System.Logger LOG = System.getLogger(FailureLog.class.getName());
  private static final int MAX_CHANGES = 1000;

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

  /// Puts and deletes rows.
  public CompletableFuture<ChangeRowsResponse> change(
      ChangeRowsRequest request, Duration deadline) {
    if (request.getChangesCount() > MAX_CHANGES
        || request.getSerializedSize() > CallRows.MAX_BYTES) {

      var fault =
          RowFault.newBuilder()
              .setKind(RowFault.Kind.TOO_LARGE)
              .setChange(Math.max(0, request.getChangesCount() - 1))
              .setMessage(
                  "a request may have %d changes with %d bytes; send fewer at once"
                      .formatted(MAX_CHANGES, CallRows.MAX_BYTES));
      return CompletableFuture.completedFuture(
          ChangeRowsResponse.newBuilder().setFault(fault).build());
    }
    return Futures.map(
        submit(request.getService(), new Payload.OfRows(request), deadline),
        outcome -> {
          ChangeRowsResponse done = resultOf(outcome, ChangeRowsResponse::parseFrom);
          if (!request.getDryRun()) {
            changedRows.add((long) done.getAdded() + done.getReplaced() + done.getDeleted());
          }
          return done;
        });
  }

  /// The number of rows that have been changed through this node.
  public long changedRows() {
    return changedRows.sum();
  }

  /// Starts to delete a table or a service.
  public CompletableFuture<DropResponse> drop(DropRequest request, Duration deadline) {
    if (!request.getWholeService()
        && request.getTable().isEmpty()
        && request.getStoredTable().isEmpty()) {
      return CompletableFuture.failedFuture(
          new InvalidRequestException("name a table, or ask for the whole service"));
    }
    return Futures.map(
        submit(request.getService(), new Payload.OfDrop(request), deadline),
        outcome -> {
          DropResponse done = resultOf(outcome, DropResponse::parseFrom);
          if (!request.getDryRun()) {
            String action =
                request.getWholeService()
                    ? "drop-service"
                    : "drop-table table=" + done.getStoredTable();
            LOG.log(
                System.Logger.Level.WARNING,
                "event=intervention service=%s action=%s".formatted(request.getService(), action));
          }
          return done;
        });
  }

  /// Pauses or resumes the timers and consumers of a service.
  public CompletableFuture<PauseResponse> setPaused(
      String service, boolean paused, Duration deadline) {
    return Futures.map(
        submit(service, new Payload.OfPause(paused), deadline),
        outcome -> {
          boolean changed =
              resultOf(
                  outcome, json -> Boolean.parseBoolean(new String(json, StandardCharsets.UTF_8)));
          LOG.log(
              System.Logger.Level.WARNING,
              "event=intervention service=%s action=%s"
                  .formatted(service, paused ? "pause" : "resume"));
          return PauseResponse.newBuilder().setChanged(changed).build();
        });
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

  interface Decoder<T> {
    T decode(byte[] bytes) throws IOException;
  }

  static <T> T resultOf(Outcome outcome, Decoder<T> decoder) {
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
