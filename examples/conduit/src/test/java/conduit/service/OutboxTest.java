package conduit.service;

import static org.assertj.core.api.Assertions.assertThat;

import conduit.service.Mail.Welcome;
import conduit.service.Outbox.Postpone;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class OutboxTest extends Site {

  @Test
  void aMailIsResentOnceEvenIfItsEventIsRepeated() {
    var postpone = new Postpone("event-1", new Mail(7, new Welcome(), 2));
    conduit.submit(postpone);
    conduit.submit(postpone);

    conduit.advance(Duration.ofSeconds(3));
    assertThat(conduit.events()).isEmpty();
    conduit.advance(Duration.ofSeconds(1));

    assertThat(conduit.events()).containsExactly(new Mail(7, new Welcome(), 3));
  }

  @Test
  void aMailThatKeepsFailingIsGivenUp() {
    var mail = new Mail(7, new Welcome(), Outbox.MAX_RETRIES);

    assertThat(conduit.submit(new Postpone("event-1", mail))).isFalse();
    assertThat(conduit.pendingTimers()).isZero();
  }
}
