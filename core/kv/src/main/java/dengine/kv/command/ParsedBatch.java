package dengine.kv.command;

import dengine.engine.spi.StateMachine.Batch;

/// A batch whose commands an earlier stage has parsed. A store that asks it for bytes instead gets
/// a copy without the caller.
public interface ParsedBatch extends Batch {

  /// The command of the i-th entry, which must have one.
  LogCommand parsed(int i);

  /// The command of the i-th entry of any batch. Only a parsed batch may name a caller, because
  /// nothing has authorized the callers of any other.
  static LogCommand commandOf(Batch batch, int i) {
    return batch instanceof ParsedBatch known
        ? known.parsed(i)
        : LogCommand.parseWithoutCaller(batch.command(i));
  }
}
