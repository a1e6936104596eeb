package conduit.mail;

import static org.assertj.core.api.Assertions.assertThat;

import conduit.service.Notification;
import conduit.service.Users.Register;
import dengine.api.service.ServiceClient;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@SpringBootTest(
    properties = {
      "conduit.mail.enabled=true",
      "conduit.mail.sender=Conduit <conduit@example.com>",
      "spring.mail.host=127.0.0.1"
    })
final class MailerTest {

  @AutoClose private static final MailServer SERVER = new MailServer();

  @Autowired ServiceClient<Notification> conduit;

  @DynamicPropertySource
  static void useMailServer(DynamicPropertyRegistry properties) {
    properties.add("spring.mail.port", SERVER::port);
  }

  @Test
  void aMessageIsRetriedAfterATemporaryFailure() throws InterruptedException {
    SERVER.rejectNextRecipient("451 Try again later");

    register("ada");

    assertThat(SERVER.awaitMessage())
        .contains("To: ada@example.com", "Subject: Welcome to Conduit", "Hello ada,")
        .containsPattern("Message-ID: <[\\w-]+\\.conduit@example.com>");
  }

  @Test
  void anUndeliverableMessageDoesNotHoldUpTheNext() throws InterruptedException {
    SERVER.rejectNextRecipient("550 No such user");

    register("nobody");
    register("bob");

    assertThat(SERVER.awaitMessage()).contains("To: bob@example.com");
  }

  private void register(String name) {
    conduit.submit(new Register(name, name + "@example.com", "hash"));
  }
}
