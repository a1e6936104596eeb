package conduit.mail;

import static org.assertj.core.api.Assertions.assertThat;

import conduit.service.Mail;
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

  @Autowired ServiceClient<Mail> conduit;

  @DynamicPropertySource
  static void useMailServer(DynamicPropertyRegistry properties) {
    properties.add("spring.mail.port", SERVER::port);
  }

  @Test
  void aMessageIsResentAfterAFailure() throws InterruptedException {
    SERVER.reject("ada@example.com", 1);

    register("ada");

    assertThat(SERVER.awaitMessage())
        .contains("To: ada@example.com", "Subject: Welcome to Conduit", "Hello ada,")
        .containsPattern("Message-ID: <[\\w-]+\\.conduit@example.com>");
  }

  @Test
  void anUndeliverableMessageDoesNotHoldUpTheNext() throws InterruptedException {
    SERVER.reject("nobody@example.com", Integer.MAX_VALUE);

    register("nobody");
    register("bob");

    assertThat(SERVER.awaitMessage()).contains("To: bob@example.com");
  }

  private void register(String name) {
    conduit.submit(new Register(name, name + "@example.com", "hash"));
  }
}
