package dengine.released.application;

import static dengine.released.support.Waiting.TIMEOUT;
import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.joining;

import dengine.api.DEngineException;
import dengine.api.service.Event;
import dengine.embedded.ServiceReplica;
import dengine.engine.spi.Clock;
import dengine.released.support.Facts;
import dengine.released.support.Waiting;
import dengine.server.config.ServerConfig;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/// The nodes of a [Catalog], in the directories `node-1` and so on. Only the main thread uses it.
final class CatalogCluster {

  private static final List<String> LABELS = List.of("early", "middle", "late");

  /// Each consumer, and the event at which it keeps failing.
  private static final Map<String, Integer> CONSUMERS = Map.of("mail", 2, "audit", 6, "retired", 3);

  private final AdjustableClock clock = new AdjustableClock();
  private final List<ServiceReplica<Catalog, Catalog.News>> nodes = new ArrayList<>();
  private final ServiceReplica<Catalog, Catalog.News> first;
  private final RemoteCallers callers;
  private final BlockingQueue<Event<Catalog.News>> events = new LinkedBlockingQueue<>();
  private final Facts facts = new Facts();
  private long eventsRead;

  private static final class AdjustableClock implements Clock {
    final AtomicLong nanosAhead = new AtomicLong();
    final AtomicLong millisAhead = new AtomicLong();

    @Override
    public long nanoTime() {
      return System.nanoTime() + nanosAhead.get();
    }

    @Override
    public long wallMillis() {
      return System.currentTimeMillis() + millisAhead.get();
    }
  }

  CatalogCluster(List<String> addresses) {
    for (int id = 1; id <= addresses.size(); id++) {
      nodes.add(
          ServiceReplica.builder(config(id, addresses), Catalog.SERVICE)
              .clock(clock)
              .customize(config -> config.withDeadline(TIMEOUT))
              .start());
    }
    nodes.forEach(node -> node.waitReady(TIMEOUT));
    first = nodes.getFirst();
    first.subscribe(0, events::add);
    callers = new RemoteCallers(addresses.getFirst());
  }

  /// Fills three new nodes. Nodes 1 and 2 take snapshots at different indexes and node 3 takes
  /// none, so their digests differ later if a build hashes timers or events in another way.
  Facts fill() throws InterruptedException {
    CONSUMERS.forEach(this::consumeUpTo);
    for (int round = 0; round < LABELS.size(); round++) {
      nodes.get(round).submit(new Catalog.Keep(LABELS.get(round), Values.all()));
      callRemotely(round);
      awaitIdleLog();
      if (round < 2) {
        nodes.get(round).read(Catalog::facts);
        nodes.get(round).admin().createSnapshot();
      }
    }
    nodes.forEach(node -> node.removeConsumer("retired"));
    readStoredState();
    return facts;
  }

  /// Writes `backup.snap`.
  Facts backUp() throws IOException {
    first.read(Catalog::facts);
    first.admin().createSnapshot();
    try (OutputStream out = Files.newOutputStream(Path.of("backup.snap"))) {
      first.admin().saveSnapshot(out);
    }
    return facts;
  }

  /// Reports the stored state, and how the consumers, timers and callers continue from it.
  Facts check() throws Exception {
    String sample = readStoredState();
    for (String consumer : List.of("mail", "audit", "retired")) {
      CompletableFuture<Long> next = new CompletableFuture<>();
      nodes.forEach(node -> node.consume(consumer, event -> next.complete(event.number())));
      report("consumer " + consumer + " continues with", next.get(TIMEOUT.toSeconds(), SECONDS));
    }
    if (nodes.size() > 1) {
      long applied = first.status().appliedIndex();
      await(
          "equal digests",
          () -> nodes.stream().allMatch(node -> node.node().replicas().agreedIndex() >= applied));
    }
    fireTimers();
    String keep = "{\"Keep\":{\"label\":\"new\",\"value\":" + sample + "}}";
    String result = callers.submit(9, 1, keep);
    report(
        "a new remote command",
        result.equals(sample)
            ? String.valueOf(first.read(Catalog::facts).get("value new"))
            : result);
    report("orders after it", first.read(Catalog::orders));
    return facts;
  }

  private static ServerConfig config(int id, List<String> addresses) {
    String members =
        IntStream.range(0, addresses.size())
            .mapToObj(index -> (index + 1) + "=" + addresses.get(index))
            .collect(joining(","));
    return ServerConfig.builder()
        .forReplica()
        .set("cluster.node_id", String.valueOf(id))
        .set("cluster.db_root_dir", "node-" + id)
        .set("cluster.initial_cluster", members)
        .set("cluster.listen_address", addresses.get(id - 1))
        .set("cluster.serve_clients", "true")
        // A repair would hide a node that misreads its data.
        .set("cluster.auto_repair", "false")
        .set("raft.election.election_timeout_min", "2s")
        .build();
  }

  private void consumeUpTo(String consumer, int failingEvent) {
    for (var node : nodes) {
      node.consume(
          consumer,
          event -> {
            if (event.number() == failingEvent) {
              throw new IOException("an injected failure");
            }
          });
    }
  }

  /// Consumers record their positions in the background, and no API shows when they are done.
  private void awaitIdleLog() {
    AtomicLong previous = new AtomicLong(-1);
    Waiting.await("the consumers to record their positions")
        .during(Duration.ofSeconds(3))
        .until(
            () -> {
              long applied = first.status().appliedIndex();
              return previous.getAndSet(applied) == applied;
            });
  }

  /// The callers first repeat their commands, which must return the stored responses and change
  /// nothing. Returns the JSON of [Values#all].
  private String readStoredState() throws InterruptedException {
    String sample = callRemotely(0).getFirst();
    report("the result as JSON", sample);
    for (int round = 0; round < LABELS.size(); round++) {
      report(
          "responses to caller " + round,
          callRemotely(round).stream()
              .map(one -> one.equals(sample) ? "that result" : one)
              .toList());
    }
    Map<String, String> state = first.read(Catalog::facts);
    state.forEach(this::report);
    report(
        "all nodes",
        nodes.stream()
            .map(node -> DeepComparison.verdict(node.read(Catalog::facts), state))
            .distinct()
            .toList());
    report("events", newEvents());
    return sample;
  }

  /// One command for each outcome: a result, no result, a rejection and a failure.
  private List<String> callRemotely(int round) {
    String timer = LABELS.get(Math.max(0, round - 1)) + " spare";
    return List.of(
        callers.submit(round + 1, 1, "{\"Lend\":{\"label\":\"early\"}}"),
        callers.submit(round + 1, 2, "{\"Cancel\":{\"timer\":\"" + timer + "\"}}"),
        callers.submit(round + 1, 3, "{\"Lend\":{\"label\":\"café\"}}"),
        callers.submit(round + 1, 4, "{\"Break\":{}}"));
  }

  private void fireTimers() throws InterruptedException {
    Duration hour = Duration.ofHours(1);
    advance("an hour before the delay ends", clock.nanosAhead, Catalog.DELAY.minus(hour).toNanos());
    advance("when the delay ends", clock.nanosAhead, hour.toNanos());
    Duration untilDate = Duration.between(Instant.now(), Catalog.DATE);
    advance("an hour before the date", clock.millisAhead, untilDate.minus(hour).toMillis());
    advance("at the date", clock.millisAhead, hour.plusSeconds(1).toMillis());
  }

  /// A jump of the clock can cause an election. Timers that are due fire before the next command.
  private void advance(String when, AtomicLong offset, long amount) throws InterruptedException {
    Callable<Boolean> commit = () -> first.submit(new Catalog.Cancel("none")) == null;
    await("a leader", commit);
    offset.addAndGet(amount);
    long time = clock.wallMillis();
    await(
        "the nodes to learn each other's clocks",
        () ->
            nodes.stream().allMatch(node -> node.node().services().timeOfDay().orElse(0) >= time));
    await("a leader", commit);
    report("events " + when, newEvents());
  }

  private List<String> newEvents() throws InterruptedException {
    List<String> lines = new ArrayList<>();
    try (var end = first.subscribe(_ -> {})) {
      for (; eventsRead < end.position(); eventsRead++) {
        Event<Catalog.News> event =
            Objects.requireNonNull(events.poll(TIMEOUT.toSeconds(), SECONDS), "a missing event");
        Catalog.News news = event.value();
        String kind = news.getClass().getSimpleName();
        String verdict = DeepComparison.verdict(news.value(), Values.all());
        lines.add("%d %s %s: %s".formatted(event.number(), kind, news.label(), verdict));
      }
    }
    return lines;
  }

  private void await(String what, Callable<Boolean> condition) {
    Waiting.await(what)
        .failFast(
            "a node has stopped", () -> nodes.stream().anyMatch(node -> node.terminated().isDone()))
        .ignoreExceptionsInstanceOf(DEngineException.class)
        .until(condition);
  }

  private void report(String name, Object value) {
    facts.put(name, value.toString());
  }
}
