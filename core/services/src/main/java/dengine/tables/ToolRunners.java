package dengine.tables;

import dengine.api.ClosedException;
import dengine.api.lock.BargingLock;
import dengine.engine.Node;
import dengine.tables.call.Outcome;
import dengine.tables.retries.RetryTables;
import dengine.tables.runner.Definition;
import dengine.tables.runner.Payload;
import dengine.tables.runner.Request;
import dengine.tables.runner.RequestKind;
import dengine.tables.runner.Runner;
import dengine.tables.runner.RunnerParts;
import dengine.tables.runner.SpaceAccount;
import dengine.tables.timeout.Watchdog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Carries out operators' requests for the stored services that this node does not run. Each gets a
/// [Runner] without handlers for as long as it is needed. It takes over like any other, so it
/// cannot race with an application. Only the [RetryTables] get their handlers, because the failed
/// events of a retired consumer still have to be deleted.
///
/// Thread-safe; the lock guards the collections and `neededUntil`.
final class ToolRunners {
  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final class Running {
    final Watchdog watchdog;
    final Runner<?, ?> runner;
    final CommandSender sender;
    final boolean hasHandlers;
    long neededUntil = Long.MIN_VALUE;

    Running(String name, boolean hasHandlers) {
      this.hasHandlers = hasHandlers;
      Definition<?, ?> service =
          hasHandlers ? Definition.of(RetryTables.SERVICE) : Definition.withoutClasses(name);
      RunnerParts<?, ?> parts = host.partsOf(service, space);
      watchdog = parts.watchdog();
      runner = new Runner<>("dengine-" + node.id() + "-" + name + "-tools", parts);
      sender = new CommandSender(name, node, host.newCaller(), runner::offer, wake);
      runner.start();
    }

    void close() {
      watchdog.close();
      runner.close();
      sender.close();
    }
  }

  private final BargingLock lock = new BargingLock();
  private final HostNode host;
  private final Node node;
  private final SpaceAccount space;
  private final Runnable wake;
  private final Map<String, Running> running = new TreeMap<>();

  /// The runners that another has replaced, and that the next round closes.
  private final List<Running> replaced = new ArrayList<>();

  private boolean closed;

  /// @param wake causes a call of [#round]
  ToolRunners(HostNode host, SpaceAccount space, Runnable wake) {
    this.host = host;
    this.node = host.node();
    this.space = space;
    this.wake = wake;
  }

  /// Takes a request to the leader. The service must be stored, or this would create it.
  CompletableFuture<Outcome> submit(String service, Payload payload, Duration deadline) {
    byte[] request = payload.encode();
    Running own =
        need(service, RequestKind.of(request), node.clock().nanoTime() + deadline.toNanos())
            .orElseThrow(() -> new ClosedException("the engine"));
    wake.run();
    return own.sender.submit(request, null, deadline);
  }

  /// Takes a request that a peer has sent to this node as its leader.
  void offer(String service, Request request) {
    need(service, RequestKind.of(request.payload()), request.deadline())
        .ifPresent(own -> own.runner.offer(request));
    wake.run();
  }

  /// Lets work that needs no request, such as a drop, go on for some seconds.
  void keepRunning(String service, long now) {
    need(service, RequestKind.DROP, now).ifPresent(own -> own.runner.wake());
  }

  Optional<CommandSender> senderOf(String service) {
    try (var held = lock.hold()) {
      return Optional.ofNullable(running.get(service)).map(own -> own.sender);
    }
  }

  private Optional<Running> need(String service, RequestKind kind, long until) {
    try (var held = lock.hold()) {
      if (closed) {
        return Optional.empty();
      }
      Running own = running.get(service);
      // A runner with handlers would create the service again after its drop.
      if (own != null && (own.hasHandlers ? kind == RequestKind.DROP : kind.isCall())) {
        replaced.add(own);
        own = null;
      }
      if (own == null) {
        own = new Running(service, kind.isCall());
        running.put(service, own);
      }
      own.neededUntil = Math.max(own.neededUntil, until + LINGER_NANOS);
      return Optional.of(own);
    }
  }

  /// Enforces deadlines, stops the runners that are idle, and returns when that is next due.
  long round(long now) {
    List<Running> all;
    List<Running> obsolete;
    try (var held = lock.hold()) {
      all = List.copyOf(running.values());
      obsolete = List.copyOf(replaced);
      replaced.clear();
    }
    obsolete.forEach(Running::close);
    long next = Long.MAX_VALUE;
    for (Running own : all) {
      own.watchdog.tick(now);
      own.runner.wake();
      next = Math.min(next, Math.min(now + Watchdog.TICK_NANOS, own.sender.round(now)));
      if (retires(own, now)) {
        own.close();
      }
    }
    return next;
  }

  private boolean retires(Running own, long now) {
    try (var held = lock.hold()) {
      return now > own.neededUntil && running.values().remove(own);
    }
  }

  void close() {
    List<Running> all;
    try (var held = lock.hold()) {
      closed = true;
      all = new ArrayList<>(running.values());
      all.addAll(replaced);
      running.clear();
      replaced.clear();
    }
    all.forEach(Running::close);
  }
}
