package dengine.examples;

import dengine.engine.spi.StateMachine;
import java.nio.ByteBuffer;

/// A custom state machine: a replicated counter.
public final class Counter implements StateMachine {

  private volatile long total;

  /// A counter at 0.
  public Counter() {}

  /// The command that adds a number to the counter.
  public static byte[] add(long amount) {
    return ByteBuffer.allocate(Long.BYTES).putLong(amount).array();
  }

  /// The current value on this node.
  public long total() {
    return total;
  }

  @Override
  public boolean neverWaits() {
    return true;
  }

  @Override
  public void apply(Batch batch) {
    long sum = total;
    for (int i = 0; i < batch.size(); i++) {
      if (batch.isCommand(i)) {
        sum += ByteBuffer.wrap(batch.command(i)).getLong();
        batch.complete(i, sum);
      }
    }
    total = sum; // readers see all of the batch, or nothing
  }
}
