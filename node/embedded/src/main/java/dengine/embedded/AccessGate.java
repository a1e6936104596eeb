package dengine.embedded;

import dengine.engine.Node;
import dengine.kv.access.GuardedStore;
import java.util.Optional;

/// Whether a node knows the rules for users well enough to serve others than its application.
///
/// After a restart, its state is older than the rules it had heard of. And a node that joins, or
/// has lost its disk, knows none at all until it has caught up: it would ask nobody to sign in, and
/// give away what it receives.
final class AccessGate {

  private final Optional<AuthRevisionFile> mark;
  private final long leastRevision;
  private volatile boolean open;

  /// @param mark what the node remembers of its last life; empty for storage that the application
  ///     has made, which remembers nothing
  AccessGate(Optional<AuthRevisionFile> mark) {
    this.mark = mark;
    this.leastRevision = mark.map(AuthRevisionFile::read).orElse(0L);
    this.open = mark.isEmpty();
  }

  boolean isOpen(GuardedStore store, Node node) {
    if (open) {
      return true;
    }
    boolean knows =
        node.hasCaughtUp()
            || (leastRevision != AuthRevisionFile.NONE && store.revision() >= leastRevision);
    if (knows) {
      open = true;
      if (leastRevision == AuthRevisionFile.NONE) {
        // From now on it may serve after a restart without asking a leader first.
        mark.ifPresent(
            own -> node.execute(() -> own.write(store.rules().isEmpty() ? 0 : store.revision())));
      }
    }
    return knows;
  }
}
