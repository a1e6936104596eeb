package conduit.service;

import conduit.service.Users.Account;
import conduit.service.Users.User;
import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.machine.Context;
import java.time.Duration;
import java.util.Optional;

/// What the consumer of [Mail] needs from the service. A consumer gets its events in order, so it
/// must not wait for a message that the mail server rejects. It postpones that message instead.
public final class Outbox {

  /// The delays start at one second and double, so the attempts span three days.
  static final int MAX_RETRIES = 18;

  public record FindRecipient(long user) implements Query<Optional<Account>> {}

  /// Publishes a mail again later. The result is false if it has failed too often.
  public record Postpone(String eventId, Mail mail) implements Command<Boolean> {}

  /// The timer of a postponed mail.
  record Resend(Mail mail) {}

  private Outbox() {}

  static Optional<Account> findRecipient(Conduit state, FindRecipient query) {
    return state.users().get(query.user()).map(User::account);
  }

  static boolean postpone(Conduit state, Postpone command, Context<Mail> context) {
    Mail mail = command.mail();
    if (mail.failures() >= MAX_RETRIES) {
      return false;
    }
    var retry = new Resend(new Mail(mail.recipient(), mail.topic(), mail.failures() + 1));
    // If a new leader repeats the event, its timer replaces this one.
    context.schedule(
        "resend-" + command.eventId(), Duration.ofSeconds(1L << mail.failures()), retry);
    return true;
  }

  static void resend(Conduit state, Resend timer, Context<Mail> context) {
    context.publish(timer.mail());
  }
}
