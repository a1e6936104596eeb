package conduit.service;

/// The service's events. A handler can run again after a failover, so it must not send mail itself.
/// It publishes one of these instead, which is stored together with its other changes.
public sealed interface Notification {

  /// The id of the user to notify.
  long recipient();

  /// The user has registered.
  record Welcome(long recipient) implements Notification {}

  /// The user has not published anything in the first week.
  record Reminder(long recipient) implements Notification {}

  /// Another user has commented on one of the user's articles.
  record NewComment(long recipient, String commenter, String title) implements Notification {}
}
