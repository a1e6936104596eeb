package dengine.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.snapshot.TransferWindow.ChunkRequest;
import org.junit.jupiter.api.Test;

/// Which chunks a receiver requests, and which it requests again.
final class TransferWindowTest {

  @Test
  void aFewChunksAreRequestedAndTheNextOnlyAsChunksAreWritten() {
    TransferWindow window = new TransferWindow(5, 30, 10, new WindowSize(2, 0), () -> 0);

    assertThat(window.nextRequests())
        .containsExactly(new ChunkRequest(5, 10), new ChunkRequest(15, 10));
    assertThat(window.nextRequests()).isEmpty();
    assertThat(window.arrived(5, new byte[10])).isTrue();
    assertThat(window.nextRequests()).as("it has not been taken").isEmpty();
    assertThat(window.take(5)).hasSize(10);

    assertThat(window.nextRequests()).containsExactly(new ChunkRequest(25, 5));
  }

  @Test
  void anOvertakenChunkCountsAsLostAndIsRequestedAgain() {
    TransferWindow window = new TransferWindow(0, 100, 10, new WindowSize(3, 0), () -> 0);
    window.nextRequests();

    window.arrived(20, new byte[10]);

    assertThat(window.take(0)).isNull();
    assertThat(window.nextRequests())
        .containsExactly(new ChunkRequest(0, 10), new ChunkRequest(10, 10));
  }

  @Test
  void aRepeatedRequestIsNotOvertakenByAnEarlierOne() {
    TransferWindow window = new TransferWindow(0, 100, 10, new WindowSize(3, 0), () -> 0);
    window.nextRequests();
    window.arrived(10, new byte[10]);
    assertThat(window.nextRequests()).containsExactly(new ChunkRequest(0, 10));

    window.arrived(20, new byte[10]);

    assertThat(window.nextRequests()).isEmpty();
  }

  @Test
  void theRestOfAShorterChunkIsRequested() {
    TransferWindow window = new TransferWindow(0, 10, 10, new WindowSize(3, 0), () -> 0);
    window.nextRequests();

    window.arrived(0, new byte[4]);

    assertThat(window.nextRequests()).containsExactly(new ChunkRequest(4, 6));
  }

  @Test
  void anUnrequestedChunkIsIgnored() {
    TransferWindow window = new TransferWindow(0, 20, 10, new WindowSize(1, 0), () -> 0);
    window.nextRequests();

    assertThat(window.arrived(10, new byte[10])).isFalse();
    assertThat(window.arrived(0, new byte[11])).isFalse();
    assertThat(window.arrived(0, new byte[0])).isFalse();
    assertThat(window.arrived(0, new byte[10])).isTrue();
    assertThat(window.arrived(0, new byte[10])).as("twice").isFalse();
  }
}
