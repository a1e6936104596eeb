package dengine.engine.application;

/// Lets some commands exceed the data quota. Only a leader asks it. Thread-safe.
public interface QuotaReserve {

  /// Takes the space for a command that the quota would reject, and returns whether it may be
  /// proposed. It may be asked about the same command again.
  ///
  /// @param quotaBytes the quota of the fullest voter
  boolean admits(byte[] command, long quotaBytes);

  /// All data and all commands in flight fit into the quota. Called for most writes.
  void reset();
}
