package dengine.chaos.network;

import java.time.Duration;

/// How a [TcpProxy] treats bytes. "Forward" is the direction from the client to the server.
///
/// Bytes that do not pass are held back, not dropped: like in a real network, what TCP had accepted
/// arrives late when the link is healed, unless the connection was cut in between.
public sealed interface LinkMode {

  /// Everything passes at once.
  record Pass() implements LinkMode {}

  /// Everything passes, later by this much in each direction.
  record Delay(Duration each) implements LinkMode {
    public Delay {
      if (each.isNegative()) {
        throw new IllegalArgumentException("negative delay: " + each);
      }
    }
  }

  /// Connections stay open and new ones are accepted, but no bytes pass.
  record Blackhole() implements LinkMode {}

  /// Only what the server sends passes.
  record BlockForward() implements LinkMode {}

  /// Only what the client sends passes.
  record BlockBackward() implements LinkMode {}

  /// Connections are reset, new ones as soon as they are accepted.
  record Refuse() implements LinkMode {}

  /// Whether bytes in this direction are held back.
  default boolean holds(boolean forward) {
    return switch (this) {
      case Pass _, Delay _ -> false;
      case Blackhole _, Refuse _ -> true;
      case BlockForward _ -> forward;
      case BlockBackward _ -> !forward;
    };
  }

  /// How much later than they came bytes are passed on.
  default Duration delay() {
    return this instanceof Delay delay ? delay.each() : Duration.ZERO;
  }
}
