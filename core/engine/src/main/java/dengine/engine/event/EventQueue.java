package dengine.engine.event;

import dengine.raft.Event;

/// The input queue of the event loop, used by the log writer, the applier and all other components
/// that report to it. Thread-safe.
public interface EventQueue {

  /// Queues an event for the core.
  ///
  /// @param inline whether the calling thread may run the turn that handles it
  void post(Event event, boolean inline);

  /// Queues an event and then completes calls. Their callers may submit the next calls at once, and
  /// these join the same turn.
  void postAndComplete(Event event, Runnable completions);

  /// Reports that the state machine, or another component outside the core, broke an invariant. The
  /// node stops.
  default void fail(Throwable cause) {
    post(new Event.StorageFailed(cause), false);
  }
}
