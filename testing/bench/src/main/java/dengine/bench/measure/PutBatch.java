package dengine.bench.measure;

import dengine.api.Bytes;
import dengine.engine.spi.StateMachine;
import dengine.kv.Command;

/// A batch of log entries for a bare store: puts of one key after the other.
///
/// @param first log index before the first entry
/// @param from index of the first key; the keys repeat after the last one
/// @param time cluster time of all of them
/// @param longestTtl times to live are spread evenly up to so many milliseconds; 0 for none
public record PutBatch(Bytes[] keys, long first, int from, int size, long time, long longestTtl)
    implements StateMachine.Batch {

  /// Keys that do not expire.
  public PutBatch(Bytes[] keys, long first, int from, int size) {
    this(keys, first, from, size, 1, 0);
  }

  @Override
  public long index(int i) {
    return first + i + 1;
  }

  @Override
  public long term(int i) {
    return 1;
  }

  @Override
  public long time(int i) {
    return time;
  }

  @Override
  public boolean isCommand(int i) {
    return true;
  }

  @Override
  public byte[] command(int i) {
    int key = (from + i) % keys.length;
    return new Command.Put(keys[key], Payload.VALUE, ttl(key)).encode();
  }

  private long ttl(int key) {
    return longestTtl == 0 ? 0 : 1 + Long.remainderUnsigned(key * 0x9e3779b97f4a7c15L, longestTtl);
  }

  @Override
  public void complete(int i, Object result) {}
}
