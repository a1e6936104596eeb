package dengine.grpc.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.grpc.peer.RecordingReceiver.Arrival;
import dengine.raft.Message;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A node responds to a peer at the address that the peer has announced.
final class AddressNoticeTest {

  private static final Message MESSAGE = new Message.Outdated(1);

  private final List<GrpcTransport> opened = new ArrayList<>();
  private final RecordingReceiver atOne = new RecordingReceiver();
  private final RecordingReceiver atTwo = new RecordingReceiver();

  @AfterEach
  void close() {
    opened.forEach(GrpcTransport::close);
  }

  @Test
  void anUnknownPeerIsReachedWhileItIsConnected() throws Exception {
    GrpcTransport one = start(1, atOne);
    GrpcTransport two = start(2, atTwo);
    one.peer(2, two.address());
    assertThat(send(one, 2, MESSAGE, atTwo)).isEqualTo(new Arrival(1, MESSAGE));

    assertThat(send(two, 1, MESSAGE, atOne)).isEqualTo(new Arrival(2, MESSAGE));
    one.forget(2);

    await().until(() -> two.connectedTo(1).isEmpty());
  }

  @Test
  void aLeaderIsReachedAlthoughItsKnownAddressIsOutdated() throws Exception {
    GrpcTransport one = start(1, atOne);
    GrpcTransport two = start(2, atTwo);
    GrpcTransport successor = start(3, new RecordingReceiver());
    two.peer(1, successor.address());
    one.peer(2, two.address());

    var unused = send(one, 2, new Message.Heartbeat(1, 1, 0, 0, 0), atTwo);

    assertThat(send(two, 1, MESSAGE, atOne)).isEqualTo(new Arrival(2, MESSAGE));
  }

  @Test
  void aPeerThatDoesNotLeadCannotReplaceItsKnownAddress() throws Exception {
    GrpcTransport stray = start(1, atOne);
    GrpcTransport two = start(2, atTwo);
    GrpcTransport successor = start(3, new RecordingReceiver());
    stray.peer(2, two.address());
    var unused = send(stray, 2, MESSAGE, atTwo);

    two.peer(1, successor.address());

    // Every second attempt would use the announced address, and succeed.
    await().until(() -> atTwo.losses.size() >= 3);
    assertThat(two.connectedTo(1)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "host", ":1", "host:0", "host:70000", "::1:1", "a\"\nb:1"})
  void anInvalidAddressIsIgnored(String address) throws Exception {
    Message notice = PeerCodec.decode(AddressNotice.packet(address).toArray()).getFirst();

    assertThat(AddressNotice.isCarriedBy(notice)).isTrue();
    assertThat(AddressNotice.read(notice)).isNull();
  }

  /// Sends until a message arrives, because messages are lost while there is no connection.
  private static Arrival send(GrpcTransport from, int to, Message message, RecordingReceiver at)
      throws InterruptedException {
    await()
        .until(
            () -> {
              from.send(to, message);
              return !at.arrivals.isEmpty();
            });
    return at.next();
  }

  private GrpcTransport start(int id, RecordingReceiver receiver) throws IOException {
    GrpcTransport transport = GrpcTransport.listen(TransportOptions.of("127.0.0.1:0", 7, id));
    opened.add(transport);
    transport.advertise(transport.address());
    transport.start(receiver);
    return transport;
  }
}
