package dengine.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The window on a model of a link, which sends one chunk at a time.
final class WindowSizeTest {
  private static final long MILLI = 1_000_000;
  private static final long ROUND_TRIP = 40 * MILLI;
  private static final int CHUNKS = 1000;

  /// @param longestQueue how long a heartbeat would have waited behind chunks
  private record Transfer(long nanos, long longestQueue, int largestWindow) {}

  private record Flight(long requested, long arrives, int window) {}

  private static Transfer transfer(long nanosPerChunk, long affordable) {
    WindowSize size = new WindowSize(4, affordable);
    ArrayDeque<Flight> flights = new ArrayDeque<>();
    long now = 0;
    long linkFree = 0;
    long longestQueue = 0;
    int largest = 0;
    for (int left = CHUNKS; left > 0; left--) {
      while (flights.size() < Math.min(left, size.chunks())) {
        linkFree = Math.max(linkFree, now) + nanosPerChunk;
        longestQueue = Math.max(longestQueue, linkFree - now);
        flights.add(new Flight(now, linkFree + ROUND_TRIP, size.chunks()));
      }
      largest = Math.max(largest, flights.size());
      Flight next = flights.remove();
      now = next.arrives;
      size.arrived(now - next.requested, next.window);
    }
    return new Transfer(now, longestQueue, largest);
  }

  @Test
  void aFastLinkIsUsedAsFarAsTheMemoryPermits() {
    assertThat(transfer(MILLI / 4, 1000).nanos).isLessThan(22 * ROUND_TRIP);
    assertThat(transfer(MILLI / 4, 10).largestWindow).isEqualTo(10);
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 5, 10, 25, 50, 250})
  void aSlowLinkIsUsedWithoutALongQueue(long millisPerChunk) {
    long perChunk = millisPerChunk * MILLI;

    Transfer transfer = transfer(perChunk, 1000);

    assertThat(transfer.nanos).isLessThan(CHUNKS * perChunk * 12 / 10);
    assertThat(transfer.longestQueue).isLessThanOrEqualTo(Math.max(150 * MILLI, 5 * perChunk));
  }
}
