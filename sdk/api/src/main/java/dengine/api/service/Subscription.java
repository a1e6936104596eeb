package dengine.api.service;

import java.util.concurrent.CompletableFuture;

/// The delivery of a service's events to one listener. Thread-safe.
public interface Subscription extends AutoCloseable {

  /// The number of the last event that the listener has processed, or the number after which the
  /// subscription began. Subscribe after it to continue without a gap or a duplicate.
  long position();

  /// Completes normally after [#close]. Otherwise it fails with the exception that the listener
  /// threw, with a `CompactedException` if the feed no longer has the next event, or with a
  /// `ClosedException` if the client or node has stopped.
  CompletableFuture<Void> ended();

  /// Ends the subscription. The listener may still be processing one event.
  @Override
  void close();
}
