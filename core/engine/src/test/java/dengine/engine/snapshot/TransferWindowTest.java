package dengine.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.snapshot.TransferWindow.PieceRequest;
import org.junit.jupiter.api.Test;

/// Which chunks a receiver requests, and which it requests again.
final class TransferWindowTest {

  @Test
  void aFewPiecesAreRequestedAndTheNextOnlyAsPiecesAreWritten() {
    TransferWindow window = new TransferWindow(5, 30, 10, 2);

    assertThat(window.nextRequests())
        .containsExactly(new PieceRequest(5, 10), new PieceRequest(15, 10));
    assertThat(window.nextRequests()).isEmpty();
    assertThat(window.arrived(5, new byte[10])).isTrue();
    assertThat(window.nextRequests()).as("it has not been taken").isEmpty();
    assertThat(window.take(5)).hasSize(10);

    assertThat(window.nextRequests()).containsExactly(new PieceRequest(25, 5));
  }

  @Test
  void anOvertakenPieceCountsAsLostAndIsRequestedAgain() {
    TransferWindow window = new TransferWindow(0, 100, 10, 3);
    window.nextRequests();

    window.arrived(20, new byte[10]);

    assertThat(window.take(0)).isNull();
    assertThat(window.nextRequests())
        .containsExactly(new PieceRequest(0, 10), new PieceRequest(10, 10));
  }

  @Test
  void aRepeatedRequestIsNotOvertakenByAnEarlierOne() {
    TransferWindow window = new TransferWindow(0, 100, 10, 3);
    window.nextRequests();
    window.arrived(10, new byte[10]);
    assertThat(window.nextRequests()).containsExactly(new PieceRequest(0, 10));

    window.arrived(20, new byte[10]);

    assertThat(window.nextRequests()).isEmpty();
  }

  @Test
  void theRestOfAShorterPieceIsRequested() {
    TransferWindow window = new TransferWindow(0, 10, 10, 3);
    window.nextRequests();

    window.arrived(0, new byte[4]);

    assertThat(window.nextRequests()).containsExactly(new PieceRequest(4, 6));
  }

  @Test
  void anUnrequestedPieceIsIgnored() {
    TransferWindow window = new TransferWindow(0, 20, 10, 1);
    window.nextRequests();

    assertThat(window.arrived(10, new byte[10])).isFalse();
    assertThat(window.arrived(0, new byte[11])).isFalse();
    assertThat(window.arrived(0, new byte[0])).isFalse();
    assertThat(window.arrived(0, new byte[10])).isTrue();
    assertThat(window.arrived(0, new byte[10])).as("twice").isFalse();
  }
}
