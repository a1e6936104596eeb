package dengine.client.watch;

import dengine.api.Bytes;
import dengine.api.WatchEvent;
import java.util.HashSet;
import java.util.Set;

/// The position of a watch: resuming on another server from here neither skips nor repeats an
/// event. Several changes may share a revision, and another server may deliver keys that expired
/// together in another order. So the cursor remembers the keys delivered at the last revision.
final class WatchCursor {

  private record Key(Bytes key, boolean removed) {}

  /// The last revision of which a change was delivered.
  private long revision;

  /// Whether all of its changes were.
  private boolean complete;

  private final Set<Key> deliveredKeys = new HashSet<>();

  /// The watch begins after this revision.
  void begin(long first) {
    revision = first;
    complete = true;
  }

  /// The revision from which another server has to continue.
  long resumeFrom() {
    return complete ? revision + 1 : revision;
  }

  /// The revision up to which every change was delivered.
  long completeUpTo() {
    return complete ? revision : revision - 1;
  }

  boolean isNew(WatchEvent.Change change) {
    return change.revision() > revision
        || (change.revision() == revision && !complete && !deliveredKeys.contains(keyOf(change)));
  }

  /// A change was delivered.
  void delivered(WatchEvent.Change change) {
    if (change.revision() > revision) {
      revision = change.revision();
      deliveredKeys.clear();
      complete = false;
    }
    deliveredKeys.add(keyOf(change));
  }

  private static Key keyOf(WatchEvent.Change change) {
    return new Key(change.key(), change instanceof WatchEvent.Delete);
  }

  /// Every change up to a revision was delivered.
  ///
  /// @return false if that was known already: this server may be behind the previous one
  boolean progress(long upTo) {
    if (upTo < revision) {
      return false;
    }
    revision = upTo;
    complete = true;
    deliveredKeys.clear();
    return true;
  }
}
