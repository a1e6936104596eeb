package dengine.examples.jobs;

import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.api.service.Query;
import dengine.machine.Context;
import dengine.machine.Service;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// A job queue with visibility timeouts. A job that its worker does not finish in time goes back
/// into the queue, and becomes a dead letter after three attempts.
final class JobQueue {
  static final int MAX_ATTEMPTS = 3;

  record Job(long id, String text, int attempts) {}

  record Add(String text) implements Command<Long> {}

  record Take(Duration timeout) implements Command<Optional<Job>> {}

  record Finish(Job job) implements Command<Void> {}

  record Unfinished() implements Query<Integer> {}

  record Timeout(long id) {}

  sealed interface JobEvent {}

  record Ready(Job job) implements JobEvent {}

  record Dead(Job job) implements JobEvent {}

  static final Service<JobQueue, JobEvent> SERVICE =
      Service.of("jobs", JobQueue::new, JobEvent.class)
          .command(Add.class, JobQueue::add)
          .command(Take.class, JobQueue::take)
          .action(Finish.class, JobQueue::finish)
          .timer(Timeout.class, JobQueue::timeOut)
          .query(Unfinished.class, (queue, query) -> queue.ready.size() + queue.taken.size());

  private final Deque<Job> ready = new ArrayDeque<>();
  private final Map<Long, Job> taken = new HashMap<>();
  private long lastId;

  private long add(Add add, Context<JobEvent> context) {
    offer(new Job(++lastId, add.text(), 0), context);
    return lastId;
  }

  private Optional<Job> take(Take take, Context<JobEvent> context) {
    if (ready.isEmpty()) {
      return Optional.empty();
    }
    Job next = ready.element();
    // First, because this throws if the timeout is invalid, and nothing is rolled back.
    context.schedule("job-" + next.id(), take.timeout(), new Timeout(next.id()));
    Job job = new Job(next.id(), next.text(), ready.remove().attempts() + 1);
    taken.put(job.id(), job);
    return Optional.of(job);
  }

  private void finish(Finish finish, Context<JobEvent> context) {
    long id = finish.job().id();
    if (!taken.remove(id, finish.job())) {
      throw new CommandRejectedException("job " + id + " has timed out");
    }
    context.cancel("job-" + id);
  }

  private void timeOut(Timeout timeout, Context<JobEvent> context) {
    Job job = Objects.requireNonNull(taken.remove(timeout.id()));
    if (job.attempts() < MAX_ATTEMPTS) {
      offer(job, context);
    } else {
      context.publish(new Dead(job));
    }
  }

  private void offer(Job job, Context<JobEvent> context) {
    ready.add(job);
    context.publish(new Ready(job));
  }
}
