package dengine.kv.access;

import dengine.kv.CompactCommand;
import dengine.kv.MalformedCommandException;
import dengine.kv.TransactionCommand;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.lease.LeaseCommand;
import dengine.kv.lease.NumberedCommand;

/// Distinguishes the commands of the key-value store from those of an application's own state
/// machine.
public final class StoreCommands {

  private StoreCommands() {}

  /// Whether a [GuardedStore] knows this command. The header is not enough to tell, because an
  /// application's commands may begin with the same bytes.
  public static boolean contains(byte[] command) {
    byte[] plain = NumberedCommand.plain(CallerCommand.plain(command));
    try {
      if (TransactionCommand.is(plain)) {
        var unused = TransactionCommand.decode(plain);
        return true;
      }
      if (LeaseCommand.is(plain)) {
        var unused = LeaseCommand.decode(plain);
        return true;
      }
    } catch (MalformedCommandException foreign) {
      return false;
    }
    return CompactCommand.is(plain) || new EncodedCommand().parse(plain) == null;
  }
}
