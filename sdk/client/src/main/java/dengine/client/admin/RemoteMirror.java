package dengine.client.admin;

import dengine.api.service.ChangePage;
import dengine.api.service.ChangedRow;
import dengine.proto.v1.ReadChangesRequest;
import dengine.proto.v1.ReadChangesResponse;
import dengine.proto.v1.ServiceToolsGrpc;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/// Reads the pages of a mirror from any node. Blocks; thread-safe.
///
/// @param deadline of a call, in addition to the time for which a node may wait for changes
public record RemoteMirror(AdminRouting servers, String service, Duration deadline) {

  private static final Duration WAIT = Duration.ofSeconds(2);

  /// See `ServiceClient.changes`.
  public ChangePage changes(String position, List<String> tables) {
    Objects.requireNonNull(position, "the position is null; pass \"\" to begin");
    var request =
        ReadChangesRequest.newBuilder()
            .setService(service)
            .addAllTables(tables)
            .setPosition(position)
            .build();
    // A silent node must leave time for another.
    long attemptNanos = WAIT.plus(deadline.dividedBy(2)).toNanos();
    ReadChangesResponse page =
        servers.poll(
            deadline.plus(WAIT),
            node ->
                ServiceToolsGrpc.newBlockingStub(node)
                    .withDeadlineAfter(attemptNanos, TimeUnit.NANOSECONDS)
                    .readChanges(request));
    return new ChangePage(
        page.hasStartOver() ? Optional.of(page.getStartOver()) : Optional.empty(),
        page.getRowsList().stream().map(RemoteMirror::read).toList(),
        page.getConsistent(),
        page.getRevision(),
        page.getPosition());
  }

  private static ChangedRow read(ReadChangesResponse.Row row) {
    return new ChangedRow(
        row.getRevision(),
        Instant.ofEpochMilli(row.getTimeMs()),
        row.getTable(),
        row.getKey(),
        row.hasValue() ? Optional.of(row.getValue()) : Optional.empty(),
        row.hasConversions() ? OptionalInt.of(row.getConversions()) : OptionalInt.empty());
  }
}
