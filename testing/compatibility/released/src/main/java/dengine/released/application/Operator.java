package dengine.released.application;

import dengine.proto.v1.ChangeRowsRequest;
import dengine.proto.v1.DataToolsGrpc;
import dengine.proto.v1.DropRequest;
import dengine.proto.v1.EraseFilesRequest;
import dengine.proto.v1.ErasureGrpc;
import dengine.proto.v1.FailedEventPage;
import dengine.proto.v1.IndexInfo;
import dengine.proto.v1.InterveneRequest;
import dengine.proto.v1.ListFailedEventsRequest;
import dengine.proto.v1.PauseRequest;
import dengine.proto.v1.PurgeRequest;
import dengine.proto.v1.ReadRowsRequest;
import dengine.proto.v1.RowChange;
import dengine.proto.v1.ServiceToolsGrpc;
import dengine.proto.v1.VerifiedPage;
import dengine.proto.v1.VerifyIndexRequest;
import java.util.List;

/// Calls the RPCs behind `dengine service` and `dengine erase` on one node.
record Operator(RemoteCallers node) {

  /// The state and the size of each index, and how many faults a verification finds.
  List<String> indexes(String service) {
    return node.describe(service).getIndexesList().stream()
        .map(
            index ->
                "%s %s entries=%d problems=%d faults=%d"
                    .formatted(
                        index.getName(),
                        index.getState(),
                        index.getEntries(),
                        index.getProblems(),
                        faults(service, index)))
        .sorted()
        .toList();
  }

  boolean hasIndex(String service, IndexInfo.State state) {
    return node.describe(service).getIndexesList().stream()
        .anyMatch(index -> index.getState() == state);
  }

  List<String> tables(String service) {
    return node.describe(service).getTablesList().stream()
        .map(
            table ->
                "%s rows=%d removed=%b dropping=%b"
                    .formatted(
                        table.getName(), table.getRows(), table.getRemoved(), table.getDropping()))
        .sorted()
        .toList();
  }

  /// The first rows of a table as JSON.
  List<String> rows(String service, String table) {
    var request = ReadRowsRequest.newBuilder().setService(service).setTable(table).setLimit(10);
    return node
        .call(ServiceToolsGrpc::newBlockingStub, tools -> tools.readRows(request.build()))
        .getRowsList()
        .stream()
        .map(row -> row.getKey() + " " + row.getValue())
        .toList();
  }

  /// Takes the key and the value as JSON.
  void put(String service, String table, String key, String value) {
    var change = RowChange.newBuilder().setTable(table).setKey(key).setValue(value);
    var request = ChangeRowsRequest.newBuilder().setService(service).addChanges(change).build();
    var response = node.call(DataToolsGrpc::newBlockingStub, tools -> tools.changeRows(request));
    if (response.hasFault()) {
      throw new IllegalStateException(response.getFault().getMessage());
    }
  }

  void dropTable(String service, String table) {
    var request = DropRequest.newBuilder().setService(service).setTable(table).build();
    node.call(DataToolsGrpc::newBlockingStub, tools -> tools.drop(request));
  }

  void dropService(String service) {
    var request = DropRequest.newBuilder().setService(service).setWholeService(true).build();
    node.call(DataToolsGrpc::newBlockingStub, tools -> tools.drop(request));
  }

  void setPaused(String service, boolean paused) {
    var request = PauseRequest.newBuilder().setService(service).build();
    node.call(
        DataToolsGrpc::newBlockingStub,
        tools -> paused ? tools.pause(request) : tools.resume(request));
  }

  List<FailedEventPage.Event> failedEvents(String service) {
    var request = ListFailedEventsRequest.newBuilder().setService(service).setLimit(10).build();
    return node.call(ServiceToolsGrpc::newBlockingStub, tools -> tools.listFailedEvents(request))
        .getEventsList();
  }

  void retryEvent(String service, FailedEventPage.Event event) {
    var request = InterveneRequest.newBuilder().setService(service);
    request.getRetryEventsBuilder().setConsumer(event.getConsumer()).addIds(event.getId());
    node.call(ServiceToolsGrpc::newBlockingStub, tools -> tools.intervene(request.build()));
  }

  /// Ends the backoff of a failed timer, unless the timer has already succeeded.
  void retryTimer(String service, String id) {
    var request = InterveneRequest.newBuilder().setService(service).setRetryTimer(id).build();
    node.call(
        ServiceToolsGrpc::newBlockingStub,
        tools -> node.describe(service).getFailedTimers() == 0 || tools.intervene(request) != null);
  }

  /// Erases old results and events from the replicated state, and from the files of this node.
  void erase() {
    var purge = PurgeRequest.getDefaultInstance();
    long index = node.call(ErasureGrpc::newBlockingStub, stub -> stub.purge(purge)).getIndex();
    var files = EraseFilesRequest.newBuilder().setIndex(index).build();
    node.call(ErasureGrpc::newBlockingStub, stub -> stub.eraseFiles(files));
  }

  private long faults(String service, IndexInfo index) {
    var request = VerifyIndexRequest.newBuilder();
    request.getIndexBuilder().setService(service).setTable(index.getTable()).setId(index.getId());
    long faults = 0;
    VerifiedPage page;
    do {
      page =
          node.call(ServiceToolsGrpc::newBlockingStub, tools -> tools.verifyIndex(request.build()));
      faults += page.getFaults();
      request.setFrom(page.getNext());
    } while (page.hasNext());
    return faults;
  }
}
