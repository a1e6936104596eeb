package dengine.grpc.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// [FrameWriter] and [FrameReader] on a socket that takes and gives bytes in any portions.
final class FramesTest {

  private final Random random = new Random(1);
  private final ByteBuf wire = Unpooled.buffer();
  private final Queue<Runnable> writesOfNetty = new ArrayDeque<>();

  @Test
  void framesArriveWholeAndInOrderWhoeverWritesTheirParts() throws Exception {
    EmbeddedChannel channel = new EmbeddedChannel(new LateWrites());
    FrameWriter writer = new FrameWriter(channel, new NarrowSocket());
    List<byte[]> sent = new ArrayList<>();
    int atOnce = 0;
    for (int step = 0; step < 20_000; step++) {
      byte[] content = new byte[random.nextInt(20)];
      random.nextBytes(content);
      int choice = random.nextInt(5);
      if (choice == 0) {
        writer.write(new Content(content));
        sent.add(content);
      } else if (choice == 1 && writer.tryWrite(new Content(content))) {
        sent.add(content);
        atOnce++;
      } else if (choice == 2) {
        channel.runPendingTasks();
      } else if (!writesOfNetty.isEmpty()) {
        writesOfNetty.remove().run();
      }
    }
    channel.runPendingTasks();
    writesOfNetty.forEach(Runnable::run);

    assertThat(atOnce).isBetween(500, 3500);
    assertThat(readInPortions().toArray(byte[][]::new)).isDeepEqualTo(sent.toArray(byte[][]::new));
  }

  @Test
  void aPacketThatCannotBeEncodedSendsNothingAndKeepsNoBuffer() {
    UnpooledByteBufAllocator buffers = new UnpooledByteBufAllocator(true);
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.config().setAllocator(buffers);
    Packet longerThanItSays =
        new Packet() {
          @Override
          public int length() {
            return 4;
          }

          @Override
          public void writeTo(ByteBuffer out) {
            out.putLong(0);
          }
        };

    assertThatThrownBy(() -> new FrameWriter(channel, null).write(longerThanItSays))
        .isInstanceOf(BufferOverflowException.class);

    assertThat(channel.outboundMessages()).isEmpty();
    assertThat(buffers.metric().usedDirectMemory() + buffers.metric().usedHeapMemory()).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {101, Integer.MAX_VALUE, Integer.MIN_VALUE, -1})
  void aFrameBeyondTheLimitIsRejectedByItsLength(int length) {
    assertThatThrownBy(() -> new FrameReader().next(Unpooled.copyInt(length), 100))
        .isInstanceOf(MalformedPacketException.class)
        .hasMessageContaining(Integer.toUnsignedString(length) + " bytes");
  }

  @Test
  void framesOfAnySizeInPartsHoldNothingOfTheFramesBefore() throws Exception {
    FrameReader reader = new FrameReader();
    for (int length : new int[] {100, 30, 101, 512 << 10, 7, (512 << 10) + 1, 300 << 10, 2}) {
      byte[] content = new byte[length];
      random.nextBytes(content);
      ByteBuf frame = Unpooled.copyInt(length).writeBytes(content);

      assertThat(reader.next(frame.readSlice(5), 1 << 20)).isNull();
      assertThat(reader.nextCopy(frame, 1 << 20)).isEqualTo(content);
    }
  }

  private List<byte[]> readInPortions() throws MalformedPacketException {
    FrameReader reader = new FrameReader();
    List<byte[]> frames = new ArrayList<>();
    while (wire.isReadable()) {
      ByteBuf portion = wire.readSlice(Math.min(wire.readableBytes(), random.nextInt(30)));
      while (portion.isReadable()) {
        byte[] frame = reader.nextCopy(portion, 19);
        if (frame != null) {
          frames.add(frame);
        }
      }
    }
    return frames;
  }

  private record Content(byte[] bytes) implements Packet {
    @Override
    public int length() {
      return bytes.length;
    }

    @Override
    public void writeTo(ByteBuffer out) {
      out.put(bytes);
    }
  }

  private final class LateWrites extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise written) {
      writesOfNetty.add(
          () -> {
            ByteBuf bytes = (ByteBuf) message;
            wire.writeBytes(bytes);
            bytes.release();
            written.trySuccess();
          });
    }
  }

  private final class NarrowSocket implements WritableByteChannel {
    @Override
    public int write(ByteBuffer bytes) {
      byte[] taken = new byte[Math.min(bytes.remaining(), random.nextInt(40))];
      bytes.get(taken);
      wire.writeBytes(taken);
      return taken.length;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {}
  }
}
