package conduit.mail;

import conduit.service.Conduit;
import conduit.service.Notification;
import conduit.service.Notification.NewComment;
import conduit.service.Notification.Reminder;
import conduit.service.Notification.Welcome;
import conduit.service.Users.Account;
import conduit.service.Users.GetAccount;
import dengine.embedded.EmbeddedService;
import jakarta.mail.MessagingException;
import jakarta.mail.SendFailedException;
import jakarta.mail.internet.AddressException;
import jakarta.mail.internet.InternetAddress;
import jakarta.mail.internet.MimeMessage;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.mail.MailSendException;
import org.springframework.mail.javamail.JavaMailSender;
import org.springframework.mail.javamail.MimeMessageHelper;
import org.springframework.stereotype.Component;

/// Sends an email for each of the service's events.
///
/// Every instance starts this consumer, but only the leader runs it. If it throws, for example
/// while the mail server is down, it gets the same event again and all later events wait.
@Component
@ConditionalOnBooleanProperty(name = "conduit.mail.enabled", matchIfMissing = true)
final class Mailer implements ApplicationRunner {

  private static final Logger LOG = LoggerFactory.getLogger(Mailer.class);

  private record Letter(String subject, String text) {}

  private final EmbeddedService<Conduit, Notification> conduit;
  private final JavaMailSender smtp;
  private final InternetAddress sender;

  Mailer(
      EmbeddedService<Conduit, Notification> conduit,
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

  private void deliver(Notification notification, String eventId) throws MessagingException {
    Account recipient = conduit.query(new GetAccount(notification.recipient()));
    try {
      smtp.send(message(recipient, letterFor(notification), eventId));
    } catch (MailSendException failure) {
      if (!isUndeliverable(failure)) {
        throw failure;
      }
      // A retry would fail too, and would hold up everybody else's mail.
      LOG.warn("Dropped event {}: user {} has an invalid address", eventId, recipient.id());
    }
  }

  private static Letter letterFor(Notification notification) {
    return switch (notification) {
      case Welcome unused -> new Letter("Welcome to Conduit", "Your account is ready.");
      case Reminder unused -> new Letter("Share what you know", "Publish your first article.");
      case NewComment comment ->
          new Letter(
              "A new comment on your article",
              "%s has commented on \"%s\".".formatted(comment.commenter(), comment.title()));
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
    // A new leader may repeat an event. Many mailboxes discard a second message with the same id.
    message.setHeader("Message-ID", "<" + eventId + "." + sender.getAddress() + ">");
    return message;
  }

  /// Whether the server has permanently rejected the recipient.
  private static boolean isUndeliverable(MailSendException failure) {
    return Arrays.stream(failure.getMessageExceptions())
        .anyMatch(
            cause ->
                cause instanceof SendFailedException rejected
                    && rejected.getInvalidAddresses() != null
                    && rejected.getInvalidAddresses().length > 0);
  }
}
