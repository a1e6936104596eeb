package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClosedException;
import dengine.api.ReadPolicy;
import dengine.api.Watch;
import dengine.kv.access.Caller;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// What closing a client of an engine closes.
@Timeout(120)
final class NewClientTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir Path directory;

  @Test
  void closingANewClientClosesItsWatchesButNotTheEngine() {
    try (EmbeddedEngine engine = EmbeddedEngine.start(directory)) {
      engine.waitReady(LONG);
      Client client = engine.newClient();
      Client patient = client.withDeadline(LONG);
      AsyncClient async = client.async();
      client.put("greeting", "hello");
      Watch watch = client.watch("greeting");
      Watch asyncWatch = async.watch("greeting").join();

      client.close();

      assertThatThrownBy(() -> client.put("greeting", "bye")).isInstanceOf(ClosedException.class);
      assertThatThrownBy(() -> patient.get(Bytes.of("greeting"), ReadPolicy.EVENTUAL))
          .isInstanceOf(ClosedException.class)
          .hasMessage("this client of node 1 is closed");
      assertThatThrownBy(client::members).isInstanceOf(ClosedException.class);
      assertThatThrownBy(() -> client.watch("greeting")).isInstanceOf(ClosedException.class);
      assertThat(async.get("greeting")).isCompletedExceptionally();
      assertThat(async.put("greeting", "bye")).isCompletedExceptionally();
      assertThat(async.watch("greeting")).isCompletedExceptionally();
      assertThat(async.leader()).isCompletedExceptionally();
      assertThatThrownBy(watch::next).isInstanceOf(ClosedException.class);
      assertThatThrownBy(asyncWatch::next).isInstanceOf(ClosedException.class);
      assertThat(engine.terminated()).isNotDone();
      assertThat(engine.client().get("greeting")).isPresent();
      try (Client other = engine.newClient()) {
        assertThat(other.get("greeting")).isPresent();
      }
    }
  }

  @Test
  void closingACallersClientLeavesTheEngineRunning() {
    try (EmbeddedEngine engine = EmbeddedEngine.start(directory)) {
      engine.client().as(Caller.NOBODY).close();

      assertThat(engine.terminated()).isNotDone();
    }
  }

  @Test
  void closingTheEnginesOwnClientClosesTheEngineAndAllItsClients() {
    EmbeddedEngine engine = EmbeddedEngine.start(directory);
    engine.waitReady(LONG);
    Client other = engine.newClient();

    engine.client().close();

    assertThat(engine.terminated()).isDone();
    assertThatThrownBy(() -> other.put("k", "v")).isInstanceOf(ClosedException.class);
  }
}
