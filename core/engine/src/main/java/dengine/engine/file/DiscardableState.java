package dengine.engine.file;

/// Implemented by the views of a state machine that keeps its state in files, and can delete them
/// while the node runs. Used on the apply thread, after the view has been closed.
public interface DiscardableState {

  /// The disk space that [#discardState] would free, without files that snapshots link to.
  long exclusiveBytes();

  /// Deletes the state, durably. The machine rejects reads until it has restored a snapshot.
  void discardState();
}
