package dengine.machine.typed;

import dengine.engine.spi.StateMachine;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;

/// A saved state that waits in memory to be written to disk. It is kept in chunks, so it can exceed
/// the 2 GiB of an array and is never copied to grow.
final class MemorySnapshot extends OutputStream implements StateMachine.View {
  private static final int CHUNK_BYTES = 32 << 10;

  private final List<byte[]> full = new ArrayList<>();
  private byte[] chunk = new byte[CHUNK_BYTES];
  private int used;

  @Override
  public void write(int value) {
    makeRoom();
    chunk[used++] = (byte) value;
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    for (int done = 0; done < length; ) {
      makeRoom();
      int count = Math.min(length - done, CHUNK_BYTES - used);
      System.arraycopy(bytes, offset + done, chunk, used, count);
      used += count;
      done += count;
    }
  }

  private void makeRoom() {
    if (used == CHUNK_BYTES) {
      full.add(chunk);
      chunk = new byte[CHUNK_BYTES];
      used = 0;
    }
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    for (byte[] bytes : full) {
      out.write(bytes);
    }
    out.write(chunk, 0, used);
  }

  /// Keeps the bytes, because a state machine may close the stream that it has saved to.
  @Override
  public void close() {}
}
