package dengine.api;

/// What the request refers to does not exist: a lease that has ended, or a key that was to keep its
/// value.
public final class NotFoundException extends InvalidRequestException {

  private static final long serialVersionUID = 1L;

  private final boolean lease;
  private final boolean session;

  private NotFoundException(String message, boolean lease, boolean session) {
    super(message);
    this.lease = lease;
    this.session = session;
  }

  /// The session by whose numbers a client's writes are known has ended. This attempt had no
  /// effect; an earlier one may have.
  public static NotFoundException session(long id) {
    return new NotFoundException(
        "the client's session " + Long.toHexString(id) + " has ended", false, true);
  }

  /// Whether a client's session has ended, and not a lease or a key.
  public boolean isSession() {
    return session;
  }

  /// There is no such lease, or none any more.
  public static NotFoundException lease(long id) {
    return new NotFoundException(
        "there is no lease " + Long.toHexString(id) + ": it has ended, or was never granted",
        true,
        false);
  }

  /// There is no such key.
  public static NotFoundException key(Bytes key) {
    return new NotFoundException("there is no key " + key, false, false);
  }

  /// For a message that came over the network.
  public static NotFoundException of(String message, boolean lease) {
    return new NotFoundException(message, lease, false);
  }

  /// Whether a lease is missing, and not a key.
  public boolean isLease() {
    return lease;
  }
}
