package dengine.examples.bank;

import dengine.engine.spi.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// Accounts and their balances, on the low-level interface for state machines.
///
/// Reads come from any thread, and this interface does not isolate them. Without the monitor, a
/// reader could see money that has left one account and not yet reached the other.
public final class Bank implements StateMachine {

  private static final int FORMAT = 1;

  private Map<String, Long> accounts = new HashMap<>();

  /// A bank without accounts.
  public Bank() {}

  /// The balance of an account on this node; 0 if there is none.
  public synchronized long balance(String account) {
    return accounts.getOrDefault(account, 0L);
  }

  /// All accounts on this node, by name.
  public synchronized SortedMap<String, Long> accounts() {
    return new TreeMap<>(accounts);
  }

  @Override
  public synchronized void apply(Batch batch) {
    for (int i = 0; i < batch.size(); i++) {
      if (batch.isCommand(i)) {
        batch.complete(i, execute(batch.command(i)));
      }
    }
  }

  /// An invalid command must not throw: every node would stop, and stop again at each restart.
  private Outcome execute(byte[] command) {
    Optional<BankCommand> decoded = BankCommand.decode(command);
    if (decoded.isEmpty()) {
      return new Outcome.Rejected("not a valid command");
    }
    return switch (decoded.get()) {
      case BankCommand.Deposit(String account, long amount) ->
          amount <= 0 ? new Outcome.Rejected("amount = " + amount) : add(account, amount);
      case BankCommand.Transfer(String from, String to, long amount) -> {
        if (amount <= 0 || balance(from) < amount) {
          yield new Outcome.Rejected(from + " has " + balance(from));
        }
        Outcome unused = add(from, -amount);
        yield add(to, amount);
      }
    };
  }

  private Outcome add(String account, long amount) {
    long balance = balance(account) + amount;
    if (balance == 0) {
      accounts.remove(account);
    } else {
      accounts.put(account, balance);
    }
    return new Outcome.Done(balance);
  }

  /// Takes a sorted copy, so that equal states have equal snapshots. Copying tens of thousands of
  /// accounts takes milliseconds. For millions, use a persistent data structure instead.
  @Override
  public Optional<View> view() {
    return Optional.of(new Copy(accounts()));
  }

  private record Copy(SortedMap<String, Long> accounts) implements View {

    @Override
    public void writeTo(OutputStream stream) throws IOException {
      DataOutputStream out = new DataOutputStream(stream);
      out.writeInt(FORMAT);
      out.writeInt(accounts.size());
      for (Map.Entry<String, Long> account : accounts.entrySet()) {
        out.writeUTF(account.getKey());
        out.writeLong(account.getValue());
      }
      out.flush();
    }

    @Override
    public void close() {}
  }

  @Override
  public void restore(InputStream snapshot, long index, long time) throws IOException {
    DataInputStream in = new DataInputStream(snapshot);
    int format = in.readInt();
    if (format != FORMAT) {
      throw new IOException("unsupported snapshot format " + format + ", expected " + FORMAT);
    }
    Map<String, Long> restored = new HashMap<>();
    for (int left = in.readInt(); left > 0; left--) {
      restored.put(in.readUTF(), in.readLong());
    }
    if (in.read() >= 0) {
      throw new IOException("unexpected data at the end of the snapshot");
    }
    synchronized (this) {
      accounts = restored;
    }
  }
}
