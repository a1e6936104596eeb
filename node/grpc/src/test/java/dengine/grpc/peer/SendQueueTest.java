package dengine.grpc.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.Membership;
import dengine.raft.Message;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SendQueueTest {

  private static final Message HEARTBEAT = new Message.Heartbeat(3, 1, 5, 0, 7);

  private int losses;
  private final SendQueue queue = new SendQueue(Runnable::run, 32 << 20, () -> {}, () -> losses++);

  @Test
  void aHeartbeatIsSentBeforeQueuedSnapshotChunks() throws Exception {
    for (int i = 0; i < 20; i++) {
      queue.add(chunk(i, 200 << 10));
    }
    queue.add(HEARTBEAT);

    List<Message> packet = next();

    assertThat(packet).hasSize(2);
    assertThat(packet.getFirst()).isEqualTo(HEARTBEAT);
    assertThat(packet.getLast()).isInstanceOf(Message.Transfer.Piece.class);
  }

  @Test
  void chunksAreNotStarvedHoweverMuchElseWaits() throws Exception {
    for (int i = 0; i < 8; i++) {
      queue.add(new Message.Transfer.End(1, 1, Position.ORIGIN, false, "x".repeat(300)));
      queue.add(chunk(i, 256 << 10));
    }
    List<Long> offsets = new ArrayList<>();
    int packets = 0;
    while (offsets.size() < 8) {
      // Other messages always wait, too.
      for (int i = 0; i < 2000; i++) {
        queue.add(new Message.Transfer.End(1, 1, Position.ORIGIN, false, "x".repeat(300)));
      }
      for (Message message : next()) {
        if (message instanceof Message.Transfer.Piece chunk) {
          offsets.add(chunk.offset());
        }
      }
      packets++;
    }

    assertThat(offsets).containsExactly(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L);
    assertThat(packets).isEqualTo(16);
  }

  @Test
  void messagesThatCarryMembersTravelOnePerPacket() throws Exception {
    Message introduce = new Message.Introduce(0, 7, new TreeMap<>(), false, "h:1");
    SnapshotPoint point = new SnapshotPoint(new Position(7, 2), 0, Membership.of(1, 2), 3);
    Message offer = new Message.OfferSnapshot(3, 1, point, 1000, 5);
    for (Message message : List.of(HEARTBEAT, introduce, HEARTBEAT, offer, HEARTBEAT)) {
      queue.add(message);
    }

    assertThat(next()).containsExactly(HEARTBEAT, introduce, HEARTBEAT);
    assertThat(next()).containsExactly(offer, HEARTBEAT);
    assertThat(queue.nextPacket()).isNull();
  }

  @Test
  void droppedMessagesFreeCapacityAndDoNotStayDue() throws Exception {
    for (int i = 0; i < 1000; i++) {
      queue.add(new Message.Transfer.End(1, 1, Position.ORIGIN, false, "x".repeat(300)));
    }
    for (int i = 0; i < 200; i++) {
      queue.add(chunk(i, 256 << 10));
    }
    assertThat(losses).isPositive();
    var unused = next();

    assertThat(queue.clear()).isTrue();
    queue.add(HEARTBEAT);

    assertThat(next()).containsExactly(HEARTBEAT);
    assertThat(queue.clear()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"256, 16", "100, 8", "64, 8", "16, 2", "1, 0"})
  void echoesAreRequestedByTheBytesSentWhateverThePacketSize(int kib, int expected) {
    int echoes = 0;
    for (int i = 0; i < 16; i++) {
      queue.add(chunk(i, kib << 10));
      Packet packet = queue.nextPacket();
      assertThat(packet).isNotNull();
      echoes += PeerCodec.asksForEcho(ByteBuffer.wrap(packet.toArray())) ? 1 : 0;
    }

    assertThat(echoes).isEqualTo(expected);
  }

  private List<Message> next() throws MalformedPacketException {
    Packet packet = queue.nextPacket();
    assertThat(packet).isNotNull();
    return PeerCodec.decode(packet.toArray());
  }

  private static Message chunk(long offset, int bytes) {
    return new Message.Transfer.Piece(3, new Position(9, 2), 5, offset, new byte[bytes]);
  }
}
