package dengine.machine.session;

import dengine.api.lock.BargingLock;
import dengine.engine.Completion;
import dengine.engine.NodeException;
import dengine.engine.spi.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Lets small commands share a log entry under a heavy load, because an entry costs several times
/// as much as such a command. For the [Submitter], a *pack* is one command.
///
/// A pack waits for no timer: it takes the commands that arrive before a task has started to send
/// it. Thread-safe. A pack is sent under the lock, so that [#flush] leaves none on its way.
public final class Packer {

  /// With fewer commands in flight, the costs of each batch outweigh those of its entries. This
  /// number is a recent peak, because a whole batch of commands ends at once.
  static final int MIN_IN_FLIGHT = 128;

  static final int MAX_COMMANDS = 32;
  static final int MAX_COMMAND_BYTES = 1024;

  /// The node's backpressure counts entries. So commands are packed only if the state machine has
  /// lately applied as many as are in flight within this time, which needs no backpressure.
  static final long WINDOW_NANOS = 250_000_000;

  /// A pack has the latest deadline of its commands, so their deadlines must be this close.
  private static final long MAX_DEADLINE_GAP_NANOS = 10_000_000;

  /// See [Submitter#submit].
  @FunctionalInterface
  public interface Target {
    void submit(byte[] payload, boolean isPack, int version, Duration timeout, Completion done);
  }

  private record Command(byte[] payload, int version, long deadline, Completion completion) {
    boolean mayJoin(Command first) {
      return version == first.version
          && Math.abs(deadline - first.deadline) <= MAX_DEADLINE_GAP_NANOS;
    }
  }

  private final BargingLock lock = new BargingLock();
  private final Target target;
  private final Executor executor;
  private final Clock clock;
  private final BooleanSupplier isPermitted;
  private final AtomicLong submitted = new AtomicLong();
  private final AtomicLong applied = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();

  private volatile long windowStart;
  private volatile long maxInFlight;
  private volatile boolean isCrowded;

  // Guarded by the lock.
  private long appliedBeforeWindow;
  private @Nullable List<Command> open;
  private volatile boolean isFlushScheduled;

  /// @param isPermitted whether the state machine and the cluster's version permit packs
  public Packer(Target target, Executor executor, Clock clock, BooleanSupplier isPermitted) {
    this.target = target;
    this.executor = executor;
    this.clock = clock;
    this.isPermitted = isPermitted;
    this.windowStart = clock.nanoTime();
  }

  /// The number of commands that were submitted so far.
  public long submitted() {
    return submitted.get();
  }

  /// Submits a command, with the outcomes of [Submitter#submit].
  public void submit(byte[] payload, int version, Duration timeout, Completion completion) {
    long inFlight = submitted.incrementAndGet() - applied.get() - failed.get();
    long now = clock.nanoTime();
    if (inFlight >= MIN_IN_FLIGHT && !isCrowded) {
      isCrowded = true;
    }
    if (now - windowStart >= WINDOW_NANOS) {
      startWindow(now);
    }
    Command command = new Command(payload, version, now + timeout.toNanos(), completion);
    if (inFlight == 1 || inFlight > maxInFlight || payload.length > MAX_COMMAND_BYTES) {
      if (maxInFlight > 0 || isFlushScheduled) {
        flush(); // otherwise this command could overtake those of the open pack
      }
      send(List.of(command), now);
    } else if (add(command)) {
      try {
        executor.execute(this::flush);
      } catch (Throwable exhausted) { // later commands rely on this flush too
        flush();
      }
    }
  }

  private void startWindow(long now) {
    try (var held = lock.hold()) {
      long windows = (now - windowStart) / WINDOW_NANOS;
      if (windows > 0) {
        long total = applied.get();
        boolean packs = isCrowded && isPermitted.getAsBoolean();
        maxInFlight = packs ? (total - appliedBeforeWindow) / windows : 0;
        isCrowded = false;
        appliedBeforeWindow = total;
        windowStart = now;
      }
    }
  }

  /// Returns whether the caller has to schedule a flush.
  private boolean add(Command command) {
    try (var held = lock.hold()) {
      if (open != null && !command.mayJoin(open.getFirst())) {
        sendOpen();
      }
      if (open == null) {
        open = new ArrayList<>(MAX_COMMANDS);
      }
      open.add(command);
      if (open.size() == MAX_COMMANDS) {
        sendOpen();
      }
      boolean isFirst = !isFlushScheduled;
      isFlushScheduled = true;
      return isFirst;
    }
  }

  /// Passes all commands on that were submitted before this call.
  public void flush() {
    try (var held = lock.hold()) {
      isFlushScheduled = false;
      sendOpen();
    }
  }

  private void sendOpen() {
    List<Command> commands = open;
    open = null;
    if (commands != null) {
      send(commands, clock.nanoTime());
    }
  }

  /// Sends the commands in one entry, which is a pack if there are several.
  private void send(List<Command> commands, long now) {
    try {
      Command first = commands.getFirst();
      long left = first.deadline - now;
      for (int i = 1; i < commands.size(); i++) {
        left = Math.max(left, commands.get(i).deadline - now);
      }
      boolean isPack = commands.size() > 1;
      byte[] payload =
          isPack ? Envelope.pack(commands.stream().map(Command::payload).toList()) : first.payload;
      Completion ended = (result, failure) -> ended(commands, result, failure);
      target.submit(payload, isPack, first.version, Duration.ofNanos(left), ended);
    } catch (Throwable error) { // such as running out of memory; no timer would end these calls
      ended(commands, null, new NodeException.OutcomeUnknown("submit failed: " + error));
    }
  }

  private void ended(
      List<Command> commands, @Nullable Object result, @Nullable NodeException failure) {
    if (commands.size() == 1) {
      complete(commands.getFirst(), result, failure);
    } else if (failure == null) {
      List<?> results = (List<?>) Objects.requireNonNull(result);
      for (int i = 0; i < commands.size(); i++) {
        complete(commands.get(i), results.get(i), null);
      }
    } else {
      long now = clock.nanoTime();
      for (Command command : commands) {
        if (failure instanceof NodeException.Refused && command.deadline - now > 0) {
          // The reason may be the pack's size, or one command that a member could not decode.
          send(List.of(command), now);
        } else {
          complete(command, null, failure);
        }
      }
    }
  }

  private void complete(Command command, @Nullable Object result, @Nullable NodeException failure) {
    (failure == null ? applied : failed).incrementAndGet();
    command.completion.ended(result, failure);
  }
}
