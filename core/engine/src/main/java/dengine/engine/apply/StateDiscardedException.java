package dengine.engine.apply;

/// Says that a node has no state because it has discarded it, and not because of corruption.
public final class StateDiscardedException extends Exception {

  private static final long serialVersionUID = 1L;

  public StateDiscardedException() {
    super("its disk is too small for both its outdated state and the leader's snapshot");
  }
}
