package dengine.grpc.peer;

import dengine.grpc.call.EventLoopTask;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Writes the frames of a [FramedStream], whole and in order.
///
/// While Netty has nothing left to write, any thread may write a small frame to the socket itself:
/// waking the event loop costs more than the write.
final class FrameWriter {

  private final Channel channel;
  private final @Nullable WritableByteChannel socket;
  private final EventLoopTask finishing;

  /// Guards the fields below. Only the event loop waits for it.
  private final ReentrantLock lock = new ReentrantLock();

  /// Direct, or the JDK would keep such a buffer for each thread that writes.
  private final ByteBuffer buffer;

  /// The part of the last frame that the socket did not take.
  private @Nullable ByteBuf rest;

  /// Writes that Netty has not finished.
  private int unfinished;

  /// @param socket that of the channel, which never blocks; null if the channel encrypts
  FrameWriter(Channel channel, @Nullable WritableByteChannel socket) {
    this.channel = channel;
    this.socket = socket;
    this.buffer =
        ByteBuffer.allocateDirect(
            socket == null ? 0 : Integer.BYTES + Connection.SMALL_PACKET_BYTES);
    this.finishing = new EventLoopTask(channel.eventLoop(), this::writeRest);
  }

  /// The frame with this content.
  static ByteBuf frame(Channel channel, byte[] content) {
    return channel
        .alloc()
        .ioBuffer(Integer.BYTES + content.length)
        .writeInt(content.length)
        .writeBytes(content);
  }

  private ByteBuf frame(Packet content) {
    ByteBuf frame = channel.alloc().ioBuffer(Integer.BYTES + content.length());
    frame.writeInt(content.length());
    try {
      content.writeTo(frame.internalNioBuffer(Integer.BYTES, content.length()));
    } catch (RuntimeException bug) {
      frame.release();
      throw bug;
    }
    return frame.writerIndex(Integer.BYTES + content.length());
  }

  /// Writes a frame of any size. Only the event loop calls it.
  void write(Packet content) {
    lock.lock();
    try {
      if (!tryWrite(content)) {
        writeRest();
        handOver(frame(content));
      }
    } finally {
      lock.unlock();
    }
  }

  /// Writes a frame if that is possible without waiting. Any thread.
  boolean tryWrite(Packet content) {
    if (socket == null || content.length() > Connection.SMALL_PACKET_BYTES || !lock.tryLock()) {
      return false;
    }
    try {
      if (unfinished > 0 || rest != null) {
        return false;
      }
      content.writeTo(buffer.clear().putInt(content.length()));
      socket.write(buffer.flip());
      if (buffer.hasRemaining()) {
        rest = Unpooled.copiedBuffer(buffer);
        finishing.request();
      }
      return true;
    } catch (IOException broken) {
      return false; // nothing was written; Netty meets the same failure, and reports it
    } finally {
      lock.unlock();
    }
  }

  private void writeRest() {
    lock.lock();
    try {
      ByteBuf left = rest;
      rest = null;
      if (left != null) {
        handOver(left);
      }
    } finally {
      lock.unlock();
    }
  }

  private void handOver(ByteBuf bytes) {
    unfinished++;
    var unused = channel.writeAndFlush(bytes).addListener(written -> finished(written.isSuccess()));
  }

  private void finished(boolean whole) {
    if (!whole) {
      var unused = channel.close(); // and it stays unfinished: nothing may follow half a frame
      return;
    }
    lock.lock();
    try {
      unfinished--;
    } finally {
      lock.unlock();
    }
  }
}
