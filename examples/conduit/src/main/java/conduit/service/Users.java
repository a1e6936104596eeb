package conduit.service;

import static conduit.service.Rejection.TAKEN;
import static conduit.service.Rejection.UNAUTHENTICATED;
import static java.util.Objects.requireNonNullElse;

import conduit.service.Notification.Reminder;
import conduit.service.Notification.Welcome;
import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.api.service.UniqueIndexException;
import dengine.machine.Context;
import dengine.machine.Row;
import dengine.machine.TableIndex;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Accounts. Commands carry only the hash of a password, because hashing takes far too long for a
/// handler, which holds up all other commands while it runs.
public final class Users {

  static final TableIndex BY_USERNAME = TableIndex.unique("users", "username").ignoringCase();
  static final TableIndex BY_EMAIL = TableIndex.unique("users", "email").ignoringCase();

  static final Duration REMINDER_DELAY = Duration.ofDays(7);

  record User(
      long id,
      String username,
      String email,
      String passwordHash,
      @Nullable String bio,
      @Nullable String image) {

    Account account() {
      return new Account(id, username, email, bio, image);
    }
  }

  /// What users may see of themselves.
  public record Account(
      long id, String username, String email, @Nullable String bio, @Nullable String image) {}

  /// An account, with the hash that a password must match.
  public record Login(Account account, String passwordHash) {}

  public record Register(String username, String email, String passwordHash)
      implements Command<Account> {}

  /// A null leaves its field unchanged.
  public record UpdateAccount(
      long user,
      @Nullable String username,
      @Nullable String email,
      @Nullable String passwordHash,
      @Nullable String bio,
      @Nullable String image)
      implements Command<Account> {}

  public record GetAccount(long user) implements Query<Account> {}

  public record FindLogin(String email) implements Query<Optional<Login>> {}

  /// The timer that reminds a new user to publish something.
  record Remind(long user) {}

  private Users() {}

  static Account register(Conduit state, Register command, Context<Notification> context) {
    // Unlike a counter, the index is never issued again, even after a backup has been restored.
    // An old token can therefore never identify somebody else.
    long id = context.index();
    String username = Field.USERNAME.require(command.username());
    String email = Field.EMAIL.require(command.email());
    var user = new User(id, username, email, command.passwordHash(), null, null);
    save(state, user);
    context.publish(new Welcome(id));
    context.schedule(reminderId(id), REMINDER_DELAY, new Remind(id));
    return user.account();
  }

  static Account update(Conduit state, UpdateAccount command, Context<Notification> context) {
    User old = authenticated(state, command.user());
    var user =
        new User(
            old.id(),
            Field.USERNAME.updated(old.username(), command.username()),
            Field.EMAIL.updated(old.email(), command.email()),
            requireNonNullElse(command.passwordHash(), old.passwordHash()),
            Field.BIO.updatedOrCleared(old.bio(), command.bio()),
            Field.IMAGE.updatedOrCleared(old.image(), command.image()));
    save(state, user);
    return user.account();
  }

  static void remind(Conduit state, Remind timer, Context<Notification> context) {
    context.publish(new Reminder(timer.user()));
  }

  static Account get(Conduit state, GetAccount query) {
    return authenticated(state, query.user()).account();
  }

  static Optional<Login> findLogin(Conduit state, FindLogin query) {
    return state
        .users()
        .by(BY_EMAIL, Field.EMAIL.require(query.email()))
        .first()
        .map(Row::value)
        .map(user -> new Login(user.account(), user.passwordHash()));
  }

  /// The user whom a token identifies. A token can outlive its user if a backup is restored.
  static User authenticated(Conduit state, long id) {
    return state.users().get(id).orElseThrow(() -> UNAUTHENTICATED.of("token", "is invalid"));
  }

  static Optional<User> named(Conduit state, String username) {
    return state.users().by(BY_USERNAME, username).first().map(Row::value);
  }

  static void cancelReminder(long user, Context<Notification> context) {
    context.cancel(reminderId(user));
  }

  private static String reminderId(long user) {
    return "remind-" + user;
  }

  private static void save(Conduit state, User user) {
    try {
      state.users().put(user.id(), user);
    } catch (UniqueIndexException duplicate) {
      String field = duplicate.index().equals(BY_EMAIL.name()) ? "email" : "username";
      throw TAKEN.of(field, "has already been taken");
    }
  }
}
