package dengine.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.Effect;
import dengine.raft.Event;
import dengine.raft.Message;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Transfers that were offered or started and cannot complete any more.
final class AbandonedTransferTest extends TransferHosts {

  @Test
  void anOlderSnapshotIsTakenWhenTheSenderOfTheNewerOneIsGone() {
    host(1).has(60, 200);
    host(3).has(50, 100);
    host(2);
    loses = (from, unused) -> from == 1 && said(1, Message.Transfer.Piece.class).size() > 9;
    host(1).sendTo(2, 7);
    pass(Duration.ofSeconds(2));
    assertThat(host(2).store.partBytes()).isPositive();

    host(3).sendTo(2, 8);
    pass(Duration.ofSeconds(3));

    assertThat(host(2).heard(Event.SnapshotFetched.class))
        .containsExactly(new Event.SnapshotFetched(point(50)));
  }

  @Test
  void anOfferThatCrossesTheEndOfItsTransferStartsNoSecondOne() {
    host(1).has(50, 100);
    host(2);
    host(1).sendTo(2, 7);
    settle();
    Message.OfferSnapshot repeated = said(1, Message.OfferSnapshot.class).getFirst();

    host(2).transfers.fetch(new Effect.FetchSnapshot(1, repeated));
    pass(Duration.ofSeconds(11));

    assertThat(host(2).heard(Event.SnapshotFetched.class)).hasSize(1);
    assertThat(host(2).heard(Event.FetchFailed.class)).isEmpty();
  }

  @Test
  void aPeerThatWasAwayIsOfferedASnapshotThatTheLogContinues() {
    host(1).has(50, 100);
    host(1).sendTo(2, 7);
    pass(Duration.ofSeconds(2));
    host(1).has(60, 100);
    host(1).logBase = 55;

    host(2);
    pass(Duration.ofSeconds(2));

    assertThat(host(2).heard(Event.SnapshotFetched.class))
        .containsExactly(new Event.SnapshotFetched(point(60)));
    assertThat(host(1).store.open.get()).isZero();
  }
}
