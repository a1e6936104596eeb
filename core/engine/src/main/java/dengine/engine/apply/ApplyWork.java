package dengine.engine.apply;

/// An amount of work that the state machine has done.
///
/// @param commands the number of commands that it has applied
/// @param nanos how long that took, without the pauses between batches
public record ApplyWork(long commands, long nanos) {

  public static final ApplyWork NONE = new ApplyWork(0, 0);

  public ApplyWork plus(ApplyWork more) {
    return new ApplyWork(commands + more.commands, nanos + more.nanos);
  }

  public ApplyWork since(ApplyWork earlier) {
    return new ApplyWork(commands - earlier.commands, nanos - earlier.nanos);
  }
}
