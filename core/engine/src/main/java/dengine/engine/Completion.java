package dengine.engine;

import org.jspecify.annotations.Nullable;

/// Receives the outcome of a request to a [Node]. Runs on the engine's thread that completed the
/// request, so it must not block.
@FunctionalInterface
public interface Completion {

  /// Called once.
  ///
  /// @param result what the state machine returned, possibly null (always null for a read barrier)
  /// @param failure why there is no result, or null
  void ended(@Nullable Object result, @Nullable NodeException failure);
}
