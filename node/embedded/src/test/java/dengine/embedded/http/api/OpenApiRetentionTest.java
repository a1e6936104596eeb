package dengine.embedded.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.tables.call.ServiceTypes;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class OpenApiRetentionTest {
  record State(Table<String, String> rows) {}

  record Ping() implements Command<Void> {}

  @Test
  void theDocumentStatesHowLongTheServiceKeepsItsKeys() {
    var service =
        Service.transactional("pings", State.class)
            .action(Ping.class, (state, ping, context) -> {});

    assertThat(documentOf(service)).contains("For 24 hours, a retry");
    assertThat(documentOf(service.idempotencyKeyRetention(Duration.ofMinutes(10))))
        .contains("For 10 minutes, a retry")
        .doesNotContain("24 hours");
  }

  private static String documentOf(Service<?, ?> service) {
    return new OpenApi(new ServiceTypes<>(service.parts()), NumberStyle.NUMBER, false)
        .document()
        .toString();
  }
}
