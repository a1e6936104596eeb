package dengine.bench.postgres;

import dengine.api.service.Event;
import dengine.chaos.cluster.Await;
import dengine.embedded.EmbeddedService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/// A consumer whose effect waits 10 ms for each event, and a publisher that keeps it busy. The
/// node's main thread publishes, and the consumer's thread counts.
final class SlowConsumer {

  private static final Duration EFFECT = Duration.ofMillis(10);
  private static final int BATCH_SIZE = 64;
  private static final int EVENTS_PER_COMMAND = 8 * BATCH_SIZE;

  private final EmbeddedService<Site, Site.Notice> site;
  private final boolean batches;

  /// The number of the next event. A duplicate does not count, and a gap stops the count.
  private final AtomicLong consumed = new AtomicLong();

  private volatile boolean measuring;
  private long published;

  SlowConsumer(EmbeddedService<Site, Site.Notice> site, boolean batches) {
    this.site = site;
    this.batches = batches;
  }

  /// Responds like [SiteCalls#run]. The remaining events are then consumed without their effects.
  String run(Duration time) throws InterruptedException {
    if (published == 0) {
      register();
    }
    long before = consumed.get();
    measuring = true;
    long start = System.nanoTime();
    do {
      if (published - consumed.get() <= EVENTS_PER_COMMAND) {
        site.submit(new Site.Announce(published, EVENTS_PER_COMMAND));
        published += EVENTS_PER_COMMAND;
      }
      Thread.sleep(EFFECT);
    } while (System.nanoTime() - start < time.toNanos());
    String response = (consumed.get() - before) + " " + (System.nanoTime() - start) + " 0";
    measuring = false;
    Await.await("every event, in order", Contender.PATIENCE)
        .until(() -> consumed.get() == published);
    return response;
  }

  private void register() {
    if (batches) {
      site.consumeBatches("mailer", BATCH_SIZE, batch -> consumeInParallel(batch.values()));
    } else {
      site.consume("mailer", event -> count(effect(event)));
    }
  }

  private void consumeInParallel(Collection<Event<Site.Notice>> events)
      throws InterruptedException {
    List<Callable<Long>> effects = new ArrayList<>();
    events.forEach(event -> effects.add(() -> effect(event)));
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      threads.invokeAll(effects).forEach(done -> count(done.resultNow()));
    }
  }

  private long effect(Event<Site.Notice> event) throws InterruptedException {
    if (measuring) {
      Thread.sleep(EFFECT);
    }
    return event.value().number();
  }

  private void count(long number) {
    consumed.compareAndSet(number, number + 1);
  }
}
