package dengine.testkit.service;

import dengine.api.service.Command;
import dengine.engine.Completion;
import dengine.engine.spi.Capacity;
import dengine.kv.rows.RowBatch;
import dengine.machine.Service;
import dengine.machine.session.Ticket;
import dengine.tables.call.CallOrigin;
import dengine.tables.call.Capacities;
import dengine.tables.call.LocalResults;
import dengine.tables.call.Outcome;
import dengine.tables.call.Page;
import dengine.tables.call.PendingTimer;
import dengine.tables.health.ServiceMonitor;
import dengine.tables.release.SchemaGuard;
import dengine.tables.runner.Definition;
import dengine.tables.runner.Editor;
import dengine.tables.runner.Payload;
import dengine.tables.runner.Reply;
import dengine.tables.runner.Request;
import dengine.tables.runner.Runner;
import dengine.tables.runner.RunnerParts;
import dengine.tables.runner.SpaceAccount;
import dengine.tables.runner.TimerRows;
import dengine.tables.timeout.Watchdog;
import dengine.tables.transaction.IndexGate;
import dengine.tables.transaction.RowReader;
import dengine.tables.transaction.StoredRows;
import dengine.testkit.simulation.workload.ForwardingHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/// A real runner and store, with a leader that may die, a clock that may be wrong, and an operator.
final class ScriptedLeader {
  /// By how much the time of day is ahead.
  Duration clockError = Duration.ZERO;

  /// Set by a handler that ends the process. Nothing is committed until the next takeover.
  boolean isDead;

  boolean permitsNewRows = true;
  Optional<String> obstacleToMigration = Optional.empty();
  boolean isFull;
  long batches;

  /// Those of the next leader.
  Capacities capacities = Capacities.STANDARD;

  /// Runs while a batch is on its way to the log.
  Runnable onProposal = () -> {};

  private final InlineHost host = new InlineHost(Duration.ofDays(1000).toMillis());
  private InlineExecution execution;
  private RunnerParts<?, ?> parts;
  private Runner<?, ?> runner;
  private long requests;

  ScriptedLeader(Service<?, ?> release) {
    takeOver(release);
  }

  <S, E> void takeOver(Service<S, E> release) {
    var service = Definition.of(release);
    try (StoredRows rows = new StoredRows(release.name())) {
      SchemaGuard.require(service, rows.open(host.rows()));
    }
    var unused = host.nextTerm();
    isDead = false;
    execution = new InlineExecution();
    var next =
        new RunnerParts<>(
            service,
            new Host(),
            new ServiceMonitor(service.types()),
            new Watchdog(),
            execution,
            host,
            capacities,
            new SpaceAccount(),
            new IndexGate(service.state().indexes()),
            Editor.Factory.NONE);
    parts = next;
    runner = new Runner<>(release.name(), next);
    runner.start();
    settle();
  }

  /// Lets another leader take over from one that is still alive, although it commits nothing.
  void depose(Service<?, ?> release) {
    Runner<?, ?> deposed = runner;
    deposed.close();
    takeOver(release);
    for (Payload late; !isDead && (late = deposed.pollForSuccessor()) != null; ) {
      var unused = offer(late);
      settle();
    }
  }

  /// Writes a row behind the runner's back, so a takeover must follow.
  void store(RowBatch.Write row) {
    String name = parts.service().name();
    host.propose(RowBatch.takeover(name), (result, failure) -> {});
    byte[] batch = RowBatch.encode(name, host.appliedIndex(), 1, List.of(row));
    host.propose(batch, (result, failure) -> {});
  }

  <R> R submit(Command<R> command) {
    var types = parts.service().types();
    var call =
        Payload.Call.of(types, command, types.encodeCommand(command), new CallOrigin("", ""));
    return LocalResults.resultOf(types, command, send(call));
  }

  /// Only queues a request, and returns the list that will get its reply.
  List<Reply> offer(Payload payload) {
    List<Reply> replies = new ArrayList<>();
    requests++;
    var ticket = new Ticket(1, requests, requests, host.appliedIndex());
    runner.offer(new Request(ticket, payload.encode(), host.nanoTime() + 1, replies::add));
    return replies;
  }

  Outcome send(Payload payload) {
    List<Reply> replies = offer(payload);
    settle();
    if (replies.getFirst() instanceof Reply.Rejected rejected) {
      throw rejected.toException();
    }
    return ((Reply.Done) replies.getFirst()).outcome();
  }

  /// Lets time pass, unless the leader dies.
  void advance(Duration time) {
    settle();
    for (long left = time.toMillis(); left > 0 && !isDead; ) {
      long step = Math.clamp(runner.millisToNextTimer(), 1, left);
      host.advance(step);
      left -= step;
      settle();
    }
  }

  private void settle() {
    boolean more;
    do {
      more = execution.runRound(host);
    } while (more && !isDead);
  }

  /// Gives the verdict of a node that has found faults in all indexes of its release.
  void failIndexes(String why) {
    IndexGate gate = parts.indexes();
    gate.declared().all().forEach(it -> gate.explain(it, IndexGate.Obstacle.of(it, why, false)));
  }

  <T> T stored(Function<RowReader, T> read) {
    try (StoredRows rows = new StoredRows(parts.service().name())) {
      return read.apply(rows.open(host.rows()));
    }
  }

  List<String> failedTimers() {
    try (StoredRows rows = new StoredRows(parts.service().name())) {
      var all = new Page.Request(new byte[0], 1000);
      return TimerRows.page(rows.open(host.rows()), all, true, 0, 0).items().stream()
          .map(PendingTimer::id)
          .toList();
    }
  }

  /// What `dengine status` says about timers and migrations that wait.
  String warnings() {
    ServiceMonitor monitor = parts.monitor();
    return String.join("\n", monitor.heldTimers.values()) + monitor.waitingMigration.orElse("");
  }

  private final class Host extends ForwardingHost {
    Host() {
      super(host);
    }

    @Override
    public OptionalLong timeOfDay(long recorded) {
      return OptionalLong.of(host.wallMillis() + clockError.toMillis());
    }

    @Override
    public Capacity capacity() {
      return isFull ? new Capacity(1 << 20, 1 << 20) : super.capacity();
    }

    @Override
    public long freeBytes() {
      return isFull ? 0 : super.freeBytes();
    }

    @Override
    public boolean permitsNewRows() {
      return permitsNewRows;
    }

    @Override
    public Optional<String> obstacleToMigration(String service, String jobId) {
      return obstacleToMigration;
    }

    @Override
    public void propose(byte[] command, Completion completion) {
      if (!isDead) {
        batches++;
        onProposal.run();
        super.propose(command, completion);
      }
    }
  }
}
