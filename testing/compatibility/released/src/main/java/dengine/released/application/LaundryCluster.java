package dengine.released.application;

import dengine.api.KeyReusedException;
import dengine.api.service.Subscription;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.embedded.Retries;
import dengine.machine.Row;
import dengine.machine.Service;
import dengine.proto.v1.ServiceInfo;
import dengine.released.application.Laundry.Washed;
import dengine.released.support.Facts;
import java.io.File;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The nodes of a [Laundry], for its recording and its check. Only the main thread uses it.
final class LaundryCluster {

  /// Was added after the restore.
  static final Service<Laundry, Washed> KIOSK = Laundry.branch("kiosk");

  /// Enough for two pages of packed keys.
  static final int SMALL_KEYS = 150;

  /// The results of five such keys exceed the size at which keys are packed, and four do not.
  static final int LARGE_RESULT = 40_000;

  static final int LARGE_KEYS = 5;

  static final String BACKUPS = "scheduled";

  final Nodes<EmbeddedEngine> nodes;
  final Operator operator;
  final Facts facts = new Facts();
  final AtomicBoolean isJammed = new AtomicBoolean(true);
  final Service<Laundry, Washed> release = Laundry.service(isJammed::get);

  LaundryCluster(List<Nodes.Member> members) {
    nodes = new Nodes<>(members);
    nodes.set("limits.max_data_size", "1MiB");
    operator = new Operator(nodes.callers());
  }

  /// Sets the time of day to noon, so that the jobs do not depend on the real date.
  void setDate(LocalDate date) {
    long noon = date.atTime(12, 0).toInstant(ZoneOffset.UTC).toEpochMilli();
    nodes.clock.millisAhead.set(noon - System.currentTimeMillis());
  }

  /// Restarts all nodes with the laundry and these other services.
  void deploy(Service<?, ?>... others) {
    nodes.startAll(
        id -> nodes.builder(id, others).service(release).service(Retries.SERVICE).start());
  }

  EmbeddedService<Laundry, Washed> laundry() {
    return nodes.get(0).service(release);
  }

  List<String> diary() {
    return laundry().read(state -> state.diary().rows().stream().map(Row::value).toList());
  }

  ServiceInfo describe() {
    return nodes.callers().describe("laundry");
  }

  /// Whether the consumer has passed all events, and has this many failed ones left.
  boolean hasConsumedAllBut(int failed) {
    return describe().getConsumers(0).getLag() == 0
        && operator.failedEvents("laundry").size() == failed;
  }

  /// Submits or repeats a command with an idempotency key, and describes the outcome.
  String print(String key, int length) {
    try {
      return laundry().submitOnce(key, new Laundry.Print(length)).length() + " characters";
    } catch (KeyReusedException packed) {
      return "packed";
    }
  }

  /// Keys are packed only along with a new command.
  void awaitPacked(String largeKey) {
    nodes.await(
        largeKey + " to be packed",
        () -> {
          laundry().submit(new Laundry.Print(0));
          return print(largeKey, LARGE_RESULT).equals("packed");
        });
  }

  void reportStoredState() {
    facts.put(
        "the diary",
        nodes.stream()
            .map(node -> node.service(release).read(LaundryCluster::linesWithIds))
            .distinct()
            .toList());
    facts.put("failed timers", describe().getFailedTimers());
    facts.put("events", events(laundry(), describe().getFirstEvent() - 1));
    facts.put(
        "failed events",
        operator.failedEvents("laundry").stream()
            .map(it -> "%s %s dead=%b".formatted(it.getId(), it.getValue(), it.getDead()))
            .toList());
    facts.put("small keys", printAll("small-", SMALL_KEYS, 1));
    facts.put("large keys", printAll("large-", LARGE_KEYS, LARGE_RESULT));
  }

  /// The numbers, ids and items of the events after a position.
  List<String> events(EmbeddedService<Laundry, Washed> service, long position) {
    List<String> events = new CopyOnWriteArrayList<>();
    try (Subscription end = service.subscribe(_ -> {});
        Subscription _ =
            service.subscribeWithIds(
                position,
                (event, id) ->
                    events.add(event.number() + " " + id + " " + event.value().item()))) {
      String last = end.position() + " ";
      nodes.await("all events", () -> events.stream().anyMatch(event -> event.startsWith(last)));
    }
    return List.copyOf(events);
  }

  void enableBackups() {
    nodes.set("backup.directory", BACKUPS);
  }

  /// Waits for the first scheduled backup, and returns the ids in its name.
  List<String> awaitBackup() {
    nodes.await("a scheduled backup", () -> !backupOwners().isEmpty());
    return backupOwners();
  }

  private static List<String> backupOwners() {
    return Stream.ofNullable(new File(BACKUPS).list())
        .flatMap(Stream::of)
        .filter(name -> name.endsWith(".snap"))
        .map(name -> name.substring(name.indexOf("node")))
        .distinct()
        .toList();
  }

  /// How many keys have each outcome.
  private String printAll(String prefix, int keys, int length) {
    Map<String, Long> outcomes =
        IntStream.range(0, keys)
            .mapToObj(key -> print(prefix + key, length))
            .collect(Collectors.groupingBy(it -> it, TreeMap::new, Collectors.counting()));
    return outcomes.toString();
  }

  private static List<String> linesWithIds(Laundry laundry) {
    return laundry.diary().rows().stream().map(row -> row.key() + " " + row.value()).toList();
  }
}
