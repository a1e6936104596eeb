package dengine.kv.access;

import dengine.kv.CompactCommand;
import dengine.kv.TransactionCommand;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.lease.LeaseCommand;
import dengine.kv.lease.NumberedCommand;

/// Tells the commands of the key-value store from those of an application's own state machine.
public final class StoreCommands {

  private StoreCommands() {}

  /// Whether a [GuardedStore] knows this command.
  public static boolean contains(byte[] command) {
    byte[] plain = NumberedCommand.plain(CallerCommand.plain(command));
    return TransactionCommand.is(plain)
        || LeaseCommand.is(plain)
        || CompactCommand.is(plain)
        || new EncodedCommand().parse(plain) == null;
  }
}
