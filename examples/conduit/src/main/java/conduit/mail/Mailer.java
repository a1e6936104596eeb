package conduit.mail;

import conduit.service.Conduit;
import conduit.service.Mail;
import conduit.service.Mail.NewComment;
import conduit.service.Mail.Reminder;
import conduit.service.Mail.Topic;
import conduit.service.Mail.Welcome;
import conduit.service.Outbox.FindRecipient;
import conduit.service.Outbox.Postpone;
import conduit.service.Users.Account;
import dengine.embedded.EmbeddedService;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.AddressException;
import jakarta.mail.internet.InternetAddress;
import jakarta.mail.internet.MimeMessage;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.mail.MailException;
import org.springframework.mail.javamail.JavaMailSender;
import org.springframework.mail.javamail.MimeMessageHelper;
import org.springframework.stereotype.Component;

/// Sends an email for each of the service's events.
///
/// Every instance starts this consumer, but only the leader runs it. If it throws, for example
/// because a command has timed out, it gets the same event again and all later events wait.
@Component
@ConditionalOnBooleanProperty(name = "conduit.mail.enabled", matchIfMissing = true)
final class Mailer implements ApplicationRunner {

  private static final Logger LOG = LoggerFactory.getLogger(Mailer.class);

  private record Letter(String subject, String text) {}

  private final EmbeddedService<Conduit, Mail> conduit;
  private final JavaMailSender smtp;
  private final InternetAddress sender;

  Mailer(
      EmbeddedService<Conduit, Mail> conduit,
      JavaMailSender smtp,
      @Value("${conduit.mail.sender}") String sender)
      throws AddressException {
    this.conduit = conduit;
    this.smtp = smtp;
    this.sender = new InternetAddress(sender, true);
  }

  @Override
  public void run(ApplicationArguments arguments) {
    conduit.consumeWithIds("mail", (event, id) -> deliver(event.value(), id));
  }

  private void deliver(Mail mail, String eventId) {
    Optional<Account> recipient = conduit.query(new FindRecipient(mail.recipient()));
    if (recipient.isEmpty()) {
      return; // an operator has deleted the user
    }
    try {
      smtp.send(message(recipient.get(), letterAbout(mail.topic()), eventId));
    } catch (MailException | MessagingException failure) {
      if (conduit.submit(new Postpone(eventId, mail))) {
        LOG.warn("Postponed a mail to user {}: {}", mail.recipient(), failure.getMessage());
      } else {
        LOG.error("Gave up on a mail to user {}", mail.recipient(), failure);
      }
    }
  }

  private static Letter letterAbout(Topic topic) {
    return switch (topic) {
      case Welcome() -> new Letter("Welcome to Conduit", "Your account is ready.");
      case Reminder() -> new Letter("Share what you know", "Publish your first article.");
      case NewComment(String commenter, String title) ->
          new Letter("A new comment", commenter + " has commented on \"" + title + "\".");
    };
  }

  private MimeMessage message(Account recipient, Letter letter, String eventId)
      throws MessagingException {
    MimeMessage message = smtp.createMimeMessage();
    var fields = new MimeMessageHelper(message, "UTF-8");
    fields.setFrom(sender);
    fields.setTo(recipient.email());
    fields.setSubject(letter.subject());
    fields.setText("Hello " + recipient.username() + ",\n\n" + letter.text() + "\n");
    // A new leader may repeat an event. Some mail services discard a message whose id they know.
    message.setHeader("Message-ID", "<" + eventId + "." + sender.getAddress() + ">");
    return message;
  }
}
