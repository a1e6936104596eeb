package dengine.cli.context;

/// The exit codes of the command, documented in `docs/commands.md`.
public final class ExitCode {

  /// The command succeeded.
  public static final int OK = 0;

  /// A key does not exist, a compare-and-swap found another value, or a check failed.
  public static final int NEGATIVE = 1;

  /// The command line is invalid.
  public static final int USAGE = 2;

  /// The cluster rejected the request; nothing was changed.
  public static final int REJECTED = 3;

  /// A write may or may not take effect.
  public static final int OUTCOME_UNKNOWN = 4;

  /// No node responded, or there is no leader; nothing was changed.
  public static final int UNAVAILABLE = 5;

  /// A bug in d-engine.
  public static final int INTERNAL_ERROR = 70;

  /// A node could not start, or stopped because it could no longer keep its guarantees.
  public static final int NODE_STOPPED = 74;

  /// A listen address is in use or not yet available, so a restart may succeed.
  public static final int ADDRESS_TAKEN = 75;

  /// The configuration is invalid, or there is no Java that is new enough.
  public static final int CONFIGURATION = 78;

  /// A signal ended the command before its work was complete.
  public static final int INTERRUPTED = 130;

  private ExitCode() {}
}
