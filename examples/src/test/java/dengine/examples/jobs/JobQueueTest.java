package dengine.examples.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.examples.jobs.JobQueue.Add;
import dengine.examples.jobs.JobQueue.Job;
import dengine.examples.jobs.JobQueue.Ready;
import dengine.examples.jobs.JobQueue.Take;
import dengine.testkit.service.ServiceTester;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Runs the unit test in docs/testing.md.
final class JobQueueTest {

  @Test
  void aJobThatTimesOutIsOfferedAgain() {
    var queue = ServiceTester.of(JobQueue.SERVICE);
    queue.submit(new Add("resize photo"));
    Job job = queue.submit(new Take(Duration.ofSeconds(30))).orElseThrow();

    queue.advance(Duration.ofSeconds(30));

    assertThat(queue.events()).endsWith(new Ready(job));
    long waiting = queue.read(state -> state.ready().size());
    assertThat(waiting).isOne();
  }
}
