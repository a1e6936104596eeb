package dengine.embedded;

import dengine.engine.Node;
import dengine.kv.Command;
import dengine.kv.KeyValueStore;

/// Keeps commands that earlier releases do not understand out of a log that some member may read
/// with such a release, as during a rolling upgrade.
final class KnownCommands {

  private KnownCommands() {}

  /// A command that all members understand. A key keeps its time to live exactly when all members
  /// run this release; until then it gets anew what it has left as this node knows it, which
  /// differs if another write renews it at the same moment.
  static Command forAllMembers(Command command, Node node, KeyValueStore store) {
    if (!command.keepsDeadline() || node.areMembersCurrent()) {
      return command;
    }
    long left = store.timeLeft(command.key());
    return switch (command) {
      case Command.Put put -> new Command.Put(put.key(), put.value(), left);
      case Command.CompareAndSwap swap ->
          new Command.CompareAndSwap(swap.key(), swap.expected(), swap.value(), left);
      case Command.Delete delete -> delete;
    };
  }
}
