package dengine.examples.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.api.service.Event;
import dengine.client.GrpcClient;
import dengine.client.ReplicaClient;
import dengine.examples.jobs.JobQueue.Add;
import dengine.examples.jobs.JobQueue.Dead;
import dengine.examples.jobs.JobQueue.Job;
import dengine.examples.jobs.JobQueue.JobEvent;
import dengine.examples.jobs.JobQueue.Ready;
import dengine.examples.jobs.JobQueue.Unfinished;
import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the example's nodes as three processes.
@Tag("slow")
final class JobsExampleTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final int KILLS = 3;
  private static final int JOBS_PER_ROUND = 60;

  private final String endpoints =
      String.join(",", TestPorts.address(), TestPorts.address(), TestPorts.address());
  private final Map<Integer, ChildProcess> nodes = new HashMap<>();
  private final List<ReplicaClient<JobEvent>> clients = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Queue<Job> taken = new ConcurrentLinkedQueue<>();
  private final Queue<Event<JobEvent>> events = new ConcurrentLinkedQueue<>();

  @TempDir Path directory;

  @BeforeEach
  void startNodes() {
    IntStream.rangeClosed(1, 3).forEach(this::startNode);
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    clients.forEach(ReplicaClient::close);
    nodes.values().forEach(ChildProcess::close);
  }

  @Test
  void theCommandsOfTheReadmeWork() {
    try (ChildProcess worker = program("worker").start()) {
      assertThat(program("add", "resize photo").run().output()).contains("added job 1");
      assertThat(program("add", "poison").run().output()).contains("added job 2");

      worker.awaitLine("done: Job[id=1, text=resize photo");
      await().atMost(PATIENCE).until(() -> logs().contains("dead letter: Job[id=2, text=poison"));
    }
  }

  @Test
  void noJobIsLostAndEveryTimerFiresOnceWhileLeadersAreKilled() throws IOException {
    ReplicaClient<JobEvent> producer = connect();
    var feed = producer.subscribe(0, events::add);
    List<Future<?>> workers = List.of(startWorker(), startWorker(), startWorker());
    List<CompletableFuture<Long>> added = new ArrayList<>();

    for (int round = 0; round < KILLS; round++) {
      int leader = leader();
      int before = taken.size();
      addJobs(producer, added);
      await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofMillis(2))
          .until(() -> taken.size() > before + JOBS_PER_ROUND / 3);
      addJobs(producer, added); // these are in flight, and earlier ones have timers
      nodes.get(leader).kill();
      added.forEach(CompletableFuture::join);
      startNode(leader);
    }
    await().atMost(PATIENCE).until(() -> producer.query(new Unfinished()) == 0);
    long lastEvent = producer.subscribe(event -> {}).position();
    await().atMost(PATIENCE).until(() -> feed.position() == lastEvent);

    assertThat(workers).noneMatch(Future::isDone);
    assertThat(added.stream().map(CompletableFuture::join).sorted())
        .containsExactlyElementsOf(oneTo(added.size()));
    assertThat(events.stream().map(Event::number)).containsExactlyElementsOf(oneTo(lastEvent));
    oneTo(added.size()).forEach(this::checkJob);
    await().atMost(PATIENCE).untilAsserted(() -> assertThat(logs()).contains(deadLetters()));
    assertThat(logs()).doesNotContain("command-failed");
  }

  /// Every attempt but the last has timed out once, and the last was finished or timed out once. A
  /// worker on a busy machine may be too slow, so a job may have more attempts than it needs.
  private void checkJob(long id) {
    List<Job> attempts = taken.stream().filter(job -> job.id() == id).toList();
    assertThat(attempts).as("attempts of job %d", id).isNotEmpty();
    String text = attempts.getFirst().text();
    int count = attempts.size();
    assertThat(attempts.stream().map(job -> (long) job.attempts()).sorted())
        .containsExactlyElementsOf(oneTo(count));
    assertThat(count)
        .isBetween(Math.min(failures(id) + 1, JobQueue.MAX_ATTEMPTS), JobQueue.MAX_ATTEMPTS);

    List<JobEvent> actual =
        events.stream().map(Event::value).filter(event -> job(event).id() == id).toList();
    List<JobEvent> expected = new ArrayList<>();
    IntStream.range(0, count)
        .forEach(attempt -> expected.add(new Ready(new Job(id, text, attempt))));
    if (failures(id) == JobQueue.MAX_ATTEMPTS || actual.getLast() instanceof Dead) {
      expected.add(new Dead(new Job(id, text, JobQueue.MAX_ATTEMPTS)));
    }
    assertThat(actual).isEqualTo(expected);
  }

  /// How often the workers drop a job.
  private static int failures(long id) {
    return (int) (id % (JobQueue.MAX_ATTEMPTS + 1));
  }

  private static Job job(JobEvent event) {
    return switch (event) {
      case Ready(Job job) -> job;
      case Dead(Job job) -> job;
    };
  }

  private List<String> deadLetters() {
    return events.stream()
        .filter(event -> event.value() instanceof Dead)
        .map(event -> "dead letter: " + job(event.value()))
        .toList();
  }

  private static List<Long> oneTo(long last) {
    return LongStream.rangeClosed(1, last).boxed().toList();
  }

  private static void addJobs(ReplicaClient<?> producer, List<CompletableFuture<Long>> added) {
    for (int i = 0; i < JOBS_PER_ROUND; i++) {
      added.add(producer.submitAsync(new Add("job " + added.size())));
    }
  }

  private Future<?> startWorker() {
    Worker worker =
        new Worker(
            connect(),
            Duration.ofSeconds(1),
            job -> taken.add(job) && job.attempts() > failures(job.id()));
    return threads.submit(
        () -> {
          worker.run();
          return null;
        });
  }

  private ReplicaClient<JobEvent> connect() {
    clients.add(ReplicaClient.builder(JobEvent.class, endpoints).deadline(PATIENCE).connect());
    return clients.getLast();
  }

  /// Waits until all nodes are running and agree on the leader.
  private int leader() {
    List<Integer> leaders = new ArrayList<>();
    try (GrpcClient operator = GrpcClient.builder(endpoints).deadline(PATIENCE).connect()) {
      await()
          .atMost(PATIENCE)
          .ignoreExceptions()
          .until(
              () -> {
                leaders.clear();
                for (String node : endpoints.split(",", -1)) {
                  leaders.add(operator.lifecycleAt(node).state().leader().orElseThrow().id());
                }
                return leaders.stream().distinct().count() == 1;
              });
    }
    return leaders.getFirst();
  }

  private void startNode(int id) {
    Path log = directory.resolve("nodes.log");
    nodes.put(id, program("node", String.valueOf(id)).logTo(log).start());
  }

  private String logs() throws IOException {
    return Files.readString(directory.resolve("nodes.log"));
  }

  private Launcher program(String... arguments) {
    List<String> options =
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Xmx256m",
            "-Dnodes=" + endpoints,
            "-Dhttp=127.0.0.1:0,127.0.0.1:0,127.0.0.1:0");
    return Launcher.java(options, JobsExample.class.getName(), arguments).directory(directory);
  }
}
