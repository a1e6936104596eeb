package dengine.spring;

/// Decides whether this instance of the application runs its [LeaderOnly] methods. It must not
/// refer to the embedded engine's classes, which an application may not have.
@FunctionalInterface
interface LocalLeadership {

  boolean isLeader();

  /// Announces that the application has a [LeaderOnly] method. May be called repeatedly.
  default void prepare() {}
}
