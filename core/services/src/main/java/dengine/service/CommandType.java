package dengine.service;

import dengine.api.RateLimitedException;
import dengine.service.ConsumerCall.Basis;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// A type of command of one service, which knows whether a consumer depends on it. Thread-safe.
///
/// An allowance is too small for a consumer that publishes more than it consumes, and producers can
/// use it up if they send the same type. So the commands of a [ConsumerCall] have more room. They
/// are those on its thread. The next few of a type whose rejection has made it fail are *presumed*
/// to be its own too, unless one of them arrives while it is idle.
public final class CommandType {
  /// After so many commands from other threads, the consumer has to show its need again.
  private static final int MAX_COMMANDS = 1024;

  private static final int MAX_CAUSES = 32;

  private record Need(ConsumerCall consumer, int exempt, AtomicInteger commands) {}

  /// Is attached to a rejection, and identifies its type.
  private static final class Mark extends Exception {
    private static final long serialVersionUID = 1L;
    private final transient @Nullable CommandType type;

    Mark(CommandType type) {
      super("the rejected command is " + type.name, null, false, false);
      this.type = type;
    }
  }

  private final String name;
  private volatile @Nullable Need need;

  CommandType(String name) {
    this.name = name;
  }

  /// The consumer of the command that is being submitted; null if it has none.
  public @Nullable ConsumerCall consumer() {
    ConsumerCall ofThread = ConsumerCall.current();
    Need shown = need;
    if (ofThread != null || shown == null) {
      return ofThread;
    }
    int number = shown.commands.incrementAndGet();
    // A command while the consumer is idle shows that others send this type too.
    if (!shown.consumer.isRunning().getAsBoolean() || number > MAX_COMMANDS) {
      need = null;
      return null;
    }
    return shown.consumer.with(number <= shown.exempt ? Basis.EXEMPT : Basis.PRESUMED);
  }

  /// Prepares the rejection of a command for [#noteFailure], and returns it.
  public <X extends Exception> X mark(X rejection) {
    if (rejection instanceof RateLimitedException) {
      rejection.addSuppressed(new Mark(this));
    }
    return rejection;
  }

  /// Looks for a rejection among the causes of a consumer's failure, and among its suppressed
  /// exceptions, where a consumer of batches may collect the failures of its effects.
  ///
  /// One command of that type is then exempt, and twice as many after each further failure of the
  /// same event, up to [#MAX_COMMANDS]. So an event can send several, and a producer gains few.
  ///
  /// @param earlierFailures how often the event has failed before
  static void noteFailure(ConsumerCall consumer, Throwable failure, long earlierFailures) {
    int exempt = Math.min(MAX_COMMANDS, 1 << Math.min(earlierFailures, 30));
    Deque<Throwable> pending = new ArrayDeque<>(List.of(failure));
    for (int seen = 0; seen < MAX_CAUSES && !pending.isEmpty(); seen++) {
      Throwable next = pending.remove();
      if (next.getCause() != null) {
        pending.push(next.getCause());
      }
      for (Throwable attached : next.getSuppressed()) {
        if (attached instanceof Mark mark && mark.type != null) {
          mark.type.need = new Need(consumer, exempt, new AtomicInteger());
        } else {
          pending.add(attached);
        }
      }
    }
  }
}
