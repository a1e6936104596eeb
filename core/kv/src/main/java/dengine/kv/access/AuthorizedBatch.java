package dengine.kv.access;

import dengine.api.LeaseStatus;
import dengine.engine.spi.StateMachine.Batch;
import dengine.kv.command.Action;
import dengine.kv.command.LogCommand;
import dengine.kv.command.ParsedBatch;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Consecutive entries of a batch that were authorized under the same rules. The store sees a
/// rejected command as an entry without a command.
final class AuthorizedBatch implements ParsedBatch {

  /// Parsed transactions take several times their encoded size, so a batch holds only this much.
  private static final int MAX_PARSED_BYTES = 1 << 20;

  private final Batch whole;
  private final int from;
  private final AccessRules rules;
  private final BitSet permitted = new BitSet();

  /// Null for an entry without a permitted command, and once the store has taken the command.
  private final List<@Nullable LogCommand> commands = new ArrayList<>();

  /// The callers of lease requests whose results may list only the keys that they can read.
  private final Map<Integer, Caller> leaseCallers = new HashMap<>();

  private long parsedBytes;

  /// Starts without entries at the given position of the whole batch.
  AuthorizedBatch(Batch whole, int from, AccessRules rules) {
    this.whole = whole;
    this.from = from;
    this.rules = rules;
  }

  /// Adds an entry that has no command, or whose command was rejected.
  void skip() {
    commands.add(null);
  }

  /// Adds a permitted command.
  ///
  /// @param caller null for the application or an administrator
  void add(LogCommand command, @Nullable Caller caller) {
    if (caller != null && command.isTransaction()) {
      parsedBytes += command.bodyLength();
    } else if (caller != null && command.action() instanceof Action.Lease) {
      leaseCallers.put(commands.size(), caller);
    }
    permitted.set(commands.size());
    commands.add(command);
  }

  boolean isFull() {
    return parsedBytes > MAX_PARSED_BYTES;
  }

  @Override
  public int size() {
    return Math.min(commands.size(), whole.size() - from);
  }

  @Override
  public long index(int i) {
    return whole.index(from + i);
  }

  @Override
  public long term(int i) {
    return whole.term(from + i);
  }

  @Override
  public long time(int i) {
    return whole.time(from + i);
  }

  @Override
  public boolean isCommand(int i) {
    return permitted.get(i);
  }

  @Override
  public LogCommand parsed(int i) {
    LogCommand command = commands.set(i, null);
    return command != null ? command : LogCommand.parse(whole.command(from + i));
  }

  @Override
  public byte[] command(int i) {
    return isCommand(i) ? LogCommand.parse(whole.command(from + i)).withoutCaller() : new byte[0];
  }

  @Override
  public void complete(int i, Object result) {
    Caller caller = leaseCallers.isEmpty() ? null : leaseCallers.get(i);
    whole.complete(
        from + i,
        caller != null && result instanceof List<?> leases
            ? leases.stream().map(lease -> rules.visibleTo(caller, (LeaseStatus) lease)).toList()
            : result);
  }

  @Override
  public void endAfter(int i) {
    whole.endAfter(from + i);
  }
}
