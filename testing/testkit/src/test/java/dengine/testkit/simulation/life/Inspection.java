package dengine.testkit.simulation.life;

import dengine.api.ReadPolicy;
import dengine.api.RejectedException;
import dengine.api.service.ServiceFailedException;
import dengine.api.service.Subscription;
import dengine.grpc.service.ServiceInspector;
import dengine.proto.v1.ExportRowsRequest;
import dengine.proto.v1.FailedEventPage;
import dengine.proto.v1.IndexInfo;
import dengine.proto.v1.IndexReference;
import dengine.proto.v1.ListFailedEventsRequest;
import dengine.proto.v1.ListTimersRequest;
import dengine.proto.v1.ReadRowsRequest;
import dengine.proto.v1.RowPage;
import dengine.proto.v1.ServiceInfo;
import dengine.proto.v1.TimerPage;
import dengine.proto.v1.VerifyIndexRequest;
import dengine.tables.call.Outcome;
import dengine.tables.health.ServiceSummary;
import dengine.tables.runner.ReleaseCheck;
import dengine.tables.schema.Schema;
import dengine.tables.transaction.Keys;
import dengine.tables.transaction.RowReader;
import dengine.testkit.simulation.workload.HeaderCheck;
import dengine.testkit.simulation.workload.IndexCheck;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Compares the nodes with the [Model], through the application's queries and the operators' tools.
final class Inspection {
  private final Run run;
  private final LifeCluster cluster;
  private final Model model;
  private final Callers callers;

  Inspection(Run run, Callers callers) {
    this.run = run;
    this.cluster = run.cluster;
    this.model = run.model;
    this.callers = callers;
  }

  /// Checks every node that has accepted its release. Returns whether one could be read.
  boolean inspect() {
    Optional<LifeCluster.Member> leader = cluster.awaitLeader();
    if (leader.isEmpty()) {
      return false;
    }
    List<Part> stored = settleConsumers(leader.get());
    Set<Long> delivered = run.outside.takeDelivered();
    boolean wasConverted = isConverted();
    boolean hasRead = false;
    for (LifeCluster.Member member : cluster.reachable()) {
      hasRead |=
          member.node().hasCaughtUp()
              && member.tables().definition().check().hasPassed()
              && read(member);
    }
    if (hasRead) {
      stored.forEach(run.outside::known);
      run.require(
          model.published.containsAll(delivered),
          () -> "a consumer got an event that was never published: " + delivered);
      run.require(
          !wasConverted || !model.hasLegacyRows(),
          () -> "a conversion has ended rollbacks, although it fails for a row");
    }
    cluster.leader().ifPresent(this::verifyStore);
    return hasRead;
  }

  /// Whether a leader has recorded the conversion, so that no earlier release starts.
  boolean isConverted() {
    return cluster.reachable().stream().anyMatch(Inspection::storesConversion);
  }

  /// Whether a conversion or a migration keeps a release from starting.
  boolean rulesOut(Release release) {
    return (isConverted() && !release.shape().has(Shape.CONVERTED))
        || cluster.reachable().stream()
            // A node that is replaying its log may not have reached the end of the migration.
            .filter(member -> member.node().hasCaughtUp())
            .anyMatch(member -> needsMigration(member, release));
  }

  /// A migration must be kept until it has ended, and be declared as removed then and only then.
  private static boolean needsMigration(LifeCluster.Member member, Release release) {
    boolean isDeclared = release.retired().contains(Part.BONUS);
    return !release.has(Part.BONUS)
        && member.stored(
            rows ->
                ReleaseCheck.isStored(rows)
                    && (hasMigration(Keys.TIMER, rows)
                        || hasMigration(Keys.JOB, rows) != isDeclared));
  }

  private static boolean hasMigration(byte kind, RowReader rows) {
    byte[] prefix = Keys.concat(Keys.of(kind), JobModel.MIGRATION.getBytes(StandardCharsets.UTF_8));
    return rows.first(prefix, Keys.endOf(prefix)) != null;
  }

  private static boolean storesConversion(LifeCluster.Member member) {
    try {
      Schema schema = member.stored(rows -> Schema.decode(rows.get(Keys.of(Keys.SCHEMA))));
      return schema.elements().stream().anyMatch(it -> it.path().contains("GOLD"));
    } catch (RejectedException receivingSnapshot) {
      return false;
    }
  }

  private boolean read(LifeCluster.Member member) {
    Shape shape = member.release().shape();
    Map<Long, Long> mustSee = model.acknowledgedSoFar();
    var read = new Types.Read(model.size(), member.tables().indexObstacles().isEmpty());
    var call = cluster.call(member, it -> it.billing().queryAsync(read));
    Types.Contents contents = LifeCluster.succeeded(call).orElse(null);
    if (contents == null) {
      Throwable failure = LifeCluster.failureOf(call).orElse(null);
      // While the releases differ, each may meet a row that only the other can read.
      boolean isExplained = shape.has(Shape.CONVERTED) != isConverted();
      run.require(
          !(failure instanceof ServiceFailedException) || isExplained,
          () -> "node %d cannot read the tables: %s".formatted(member.id(), failure.getCause()));
      return false;
    }
    model.compare(contents, mustSee, shape);
    run.require(
        contents.wrongLookups().isEmpty(),
        () ->
            "on node %d with release %d, the index %s"
                .formatted(
                    member.id(), member.release().number(), contents.wrongLookups().getFirst()));
    return true;
  }

  /// Returns the consumers that the cluster stores.
  private List<Part> settleConsumers(LifeCluster.Member leader) {
    ServiceSummary info = leader.tables().monitor().summary();
    Optional<List<FailedEventPage.Event>> failed = failedEvents();
    List<Part> stored = new ArrayList<>();
    for (Map.Entry<String, Long> consumer : info.consumers().entrySet()) {
      Part part = consumerNamed(consumer.getKey());
      boolean isOwn = consumer.getKey().equals(part.firstName());
      if (isOwn && failed.isPresent() && cluster.leader().equals(Optional.of(leader))) {
        Set<Long> numbers =
            failed.get().stream().map(FailedEventPage.Event::getNumber).collect(Collectors.toSet());
        run.outside.stored(
            part, consumer.getValue(), part == Part.MAILER ? numbers : Set.of(), leader.position());
        stored.add(part);
      }
    }

    run.pairs.reachIf(info.isPaused(), Feature.PAUSE);
    return stored;
  }

  static Part consumerNamed(String name) {
    return Part.valueOf(name.replace("new-", "").replace(":held", "").toUpperCase(Locale.ROOT));
  }

  Optional<List<FailedEventPage.Event>> failedEvents() {
    var request = ListFailedEventsRequest.newBuilder().setLimit(1000).build();
    var events =
        cluster
            .onLeader(it -> it.inspector().failedEvents(request, LifeCluster.DEADLINE))
            .map(FailedEventPage::getEventsList);
    run.pairs.reachIf(events.filter(it -> !it.isEmpty()).isPresent(), Feature.FAILED_EVENTS);
    return events;
  }

  List<TimerPage.Timer> failedTimers() {
    var request = ListTimersRequest.newBuilder().setLimit(1000).setOnlyFailed(true).build();
    var timers =
        cluster
            .onLeader(it -> it.inspector().timers(request, LifeCluster.DEADLINE))
            .map(TimerPage::getTimersList)
            .orElse(List.of());
    run.pairs.reachIf(!timers.isEmpty(), Feature.TIMERS);
    return timers;
  }

  private void verifyStore(LifeCluster.Member member) {
    IndexCheck.verify(member.engine().store().rows(), Application.NAME);
    HeaderCheck.verify(member.engine(), Application.NAME);
  }

  /// Uses the other ways of reading on one node. The callers must be quiet.
  void readWithTools() {
    if (inspect()) {
      run.withAny(
          cluster.reachable().stream().filter(it -> it.obstacle().isEmpty()).toList(),
          this::readWithTools);
    }
  }

  private void readWithTools(LifeCluster.Member member) {
    readRows(member);
    verifyIndexes(member);
    readEvents(member);
    askWhoCalls(member);
    member.release().all(Part.Kind.SERVICE).forEach(service -> readNotes(member, service));
  }

  private void readRows(LifeCluster.Member member) {
    List<Line> known = model.lines();
    var rows = ReadRowsRequest.newBuilder().setTable("journal").setLimit(1000).build();
    LifeCluster.succeeded(
            cluster.call(member, it -> it.inspector().rows(rows, LifeCluster.DEADLINE)))
        .ifPresent(page -> requireLines(known, page.getRowsList(), Feature.ROWS));
    var export = ExportRowsRequest.newBuilder().addTables("journal").build();
    LifeCluster.succeeded(
            cluster.call(
                member,
                it ->
                    it.inspector()
                        .export(export, table -> true, LifeCluster.DEADLINE)
                        .thenApply(Inspection::drain)))
        .ifPresent(exported -> requireLines(known, exported, Feature.EXPORT));
  }

  private static List<RowPage.Row> drain(ServiceInspector.Export export) {
    try (export) {
      return Stream.generate(export::next)
          .takeWhile(Optional::isPresent)
          .flatMap(it -> it.orElseThrow().getRowsList().stream())
          .toList();
    }
  }

  private void requireLines(List<Line> known, List<RowPage.Row> rows, Feature tool) {
    run.require(
        rows.size() >= Math.min(1000, known.size()),
        () -> tool.source + " lacks lines of the journal");
    for (int i = 0; i < Math.min(rows.size(), known.size()); i++) {
      String found = rows.get(i).getValue();
      String expected = known.get(i).json();
      run.require(
          found.equals(expected),
          () -> "%s has %s instead of %s".formatted(tool.source, found, expected));
    }
    run.pairs.reach(tool);
  }

  private void verifyIndexes(LifeCluster.Member member) {
    ServiceInfo info = member.inspector().describe();
    run.pairs.reach(Feature.LIST);
    run.pairs.reachIf(info.getConsumersCount() > 0, Feature.CONSUMERS);
    for (IndexInfo index : info.getIndexesList()) {
      run.pairs.reach(Feature.INDEXES);
      var reference = IndexReference.newBuilder().setTable(index.getTable()).setId(index.getId());
      var request = VerifyIndexRequest.newBuilder().setIndex(reference).build();
      LifeCluster.succeeded(
              cluster.call(member, it -> it.inspector().verifyIndex(request, LifeCluster.DEADLINE)))
          .ifPresent(
              page -> {
                boolean mayHaveFaults =
                    index.getState() != IndexInfo.State.READY
                        || model.hasDuplicates()
                        || !index.getDeclared();
                run.require(page.getFaults() == 0 || mayHaveFaults, () -> "verify reports " + page);
                run.pairs.reach(Feature.VERIFY);
              });
    }
  }

  private void readEvents(LifeCluster.Member member) {
    List<Long> heard = new ArrayList<>();
    long first = member.tables().monitor().summary().firstEvent();
    var call =
        cluster.call(
            member,
            it ->
                CompletableFuture.completedFuture(
                    it.billing().subscribe(first - 1, event -> heard.add(event.value().order()))));
    cluster.run(50);
    LifeCluster.succeeded(call).ifPresent(Subscription::close);
    List<Long> orders = List.copyOf(heard);
    if (inspect()) {
      run.require(
          model.published.containsAll(orders) && Set.copyOf(orders).size() == orders.size(),
          () -> "a subscriber got " + orders + ", but the events are " + model.published);
      run.pairs.reachIf(!orders.isEmpty(), Feature.EVENTS);
    }
  }

  private void askWhoCalls(LifeCluster.Member member) {
    byte[] query = "{\"Whoami\":{}}".getBytes(StandardCharsets.UTF_8);
    var remote =
        cluster.call(
            member,
            it ->
                it.tables()
                    .queryRemote(
                        query,
                        "ada",
                        ReadPolicy.LINEARIZABLE,
                        LifeCluster.DEADLINE,
                        LifeCluster.DEADLINE,
                        () -> {}));
    if (LifeCluster.succeeded(remote).orElse(null) instanceof Outcome.Encoded(byte[] json)) {
      String caller = new String(json, StandardCharsets.UTF_8);
      run.require(caller.equals("\"ada\""), () -> "a query takes ada for " + caller);
      List.of(Feature.REMOTE_QUERY, Feature.QUERY_WITH_CALLER).forEach(run.pairs::reach);
    }
    var local =
        cluster.begin(
            member,
            it ->
                it.tables()
                    .blockingQuery(new Types.Whoami(), ReadPolicy.EVENTUAL, LifeCluster.DEADLINE));
    boolean hasRunHere = LifeCluster.succeeded(local).isPresent();
    run.require(
        !hasRunHere || member.release().has(Part.CALLING_THREAD),
        () -> "a query has run on its caller's thread");
    run.pairs.reachIf(hasRunHere, Feature.QUERIES_ON_CALLING_THREAD);
  }

  void readNotes(LifeCluster.Member member, Part service) {
    Set<Long> acknowledged = Set.copyOf(callers.notesOf(service));
    var call =
        cluster.call(
            member,
            it -> it.engine().service(Application.notes(service)).queryAsync(new Types.AllNotes()));
    LifeCluster.succeeded(call)
        .ifPresent(
            notes -> {
              run.require(
                  notes.containsAll(acknowledged),
                  () -> "the service " + service + " has lost notes");
              run.pairs.reach(Feature.WITHOUT_EVENTS);
            });
  }
}
