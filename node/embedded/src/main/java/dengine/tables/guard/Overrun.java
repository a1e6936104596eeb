package dengine.tables.guard;

import dengine.machine.service.CallContext;
import java.util.concurrent.TimeUnit;

/// A handler has run for longer than its time limit. The stack is that of its thread at that time.
public final class Overrun extends Exception {
  private static final long serialVersionUID = 1L;

  Overrun(String request, long limitNanos, Thread thread) {
    super(
        ("%s ran for longer than its time limit of %d ms, and was abandoned;"
                + " a command or a timer can %s")
            .formatted(
                request, TimeUnit.NANOSECONDS.toMillis(limitNanos), CallContext.HOW_TO_SPLIT));
    setStackTrace(thread.getStackTrace());
  }
}
