package dengine.grpc.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.interleaving.ModelThreads;
import dengine.raft.Message;
import java.util.List;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Lets a model checker interleave threads that send to a peer and the event loop that owns the
/// link.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
@Tag("slow")
public class InterleavedPeerLinkTest {

  private static final int INVOCATIONS = ModelThreads.invocations(30);

  /// More, since it has fewer steps.
  private static final int RARE = 200;

  private static final TransportOptions OPTIONS = TransportOptions.of("127.0.0.1:0", 7, 1);
  private static final List<Message> MESSAGES =
      List.of(
          new Message.Outdated(1),
          new Message.Outdated(2),
          new Message.Outdated(3),
          new Message.Outdated(4));

  @Test
  void messagesOfSeveralThreadsAreSentOnceAndInTheOrderOfEachThread() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelNetwork network = new ModelNetwork(OPTIONS);
          PeerLink link = network.create(2, () -> "here:1", network);
          link.start();
          ModelThreads.share(network, link);
          ModelThreads.run(network.threads, sending(link, 0), sending(link, 2));
          require(
              network.sent.size() == 4
                  && network.sent.containsAll(MESSAGES)
                  && inOrder(network.sent, 0)
                  && inOrder(network.sent, 2)
                  && network.losses == 0,
              network.sent);
        });
  }

  @Test
  void aMessageThatIsSentAtOnceOvertakesNoQueuedOne() {
    Lincheck.runConcurrentTest(
        RARE,
        () -> {
          ModelNetwork network = new ModelNetwork(OPTIONS);
          PeerLink link = network.create(2, () -> "here:1", network);
          link.start();
          network.threads.await();
          ModelThreads.share(network, link);
          ModelThreads.run(
              network.threads,
              () -> {
                link.send(MESSAGES.get(0));
                link.sendAll(List.of(MESSAGES.get(1)));
              });
          require(network.sent.size() == 2 && inOrder(network.sent, 0), network.sent);
        });
  }

  @Test
  void noMoreThanTheBoundWaitsForAPeerThatDoesNotReadAndLossesAreReported() {
    int capacity = 2 * PeerCodec.size(MESSAGES.getFirst());
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelNetwork network = new ModelNetwork(OPTIONS.withMaxQueuedBytes(capacity));
          PeerLink link = network.create(2, () -> "here:1", network);
          network.writable = false;
          link.start();
          ModelThreads.share(network, link);
          ModelThreads.run(network.threads, sending(link, 0), sending(link, 2));
          boolean dropped = network.losses > 0;
          network.read();
          require(network.sent.size() == 2 && dropped, network.sent);
          // Sent messages free capacity for the same number of new ones.
          network.writable = false;
          sending(link, 0).run();
          network.threads.await();
          network.read();
          require(network.sent.size() == 4, network.sent);
        });
  }

  @Test
  void aMessageSentWhileTheConnectionBreaksArrivesOrItsLossIsReported() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelNetwork network = new ModelNetwork(OPTIONS);
          PeerLink link = network.create(2, () -> "here:1", network);
          link.start();
          network.threads.await();
          ModelThreads.share(network, link);
          ModelThreads.run(network.threads, network::fail, sending(link, 0));
          require(network.sent.size() == 2 || network.losses > 0, network.losses);
        });
  }

  @Test
  void twoThreadsThatSendAtOnceKeepToTheBound() {
    int capacity = PeerCodec.size(MESSAGES.getFirst());
    Lincheck.runConcurrentTest(
        RARE,
        () -> {
          // The event loop never runs.
          SendQueue queue = new SendQueue(step -> {}, capacity, () -> {}, () -> {});
          ModelThreads.share(queue);
          ModelThreads.run(
              new ModelThreads(),
              () -> queue.add(MESSAGES.get(0)),
              () -> queue.add(MESSAGES.get(1)));
          Packet first = queue.nextPacket();
          require(first != null && first.length() == packet(MESSAGES.get(0)), queue);
        });
  }

  @Test
  void sendingWhileTheLinkClosesDoesNotFail() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelNetwork network = new ModelNetwork(OPTIONS);
          PeerLink link = network.create(2, () -> "here:1", network);
          link.start();
          network.threads.await();
          ModelThreads.share(network, link);
          ModelThreads.run(
              network.threads,
              sending(link, 0),
              () -> {
                link.close();
                network.loop.shutdown();
              });
          require(network.open == 0, network.open);
        });
  }

  @Test
  void aClosedLinkOpensNoConnectionAndReportsNoLosses() {
    ModelNetwork network = new ModelNetwork(OPTIONS);
    PeerLink link = network.create(2, () -> "here:1", network);
    link.close();

    link.start();
    sending(link, 0).run();
    network.threads.await();

    assertThat(network.open).isZero();
    assertThat(network.losses).isZero();
  }

  private static Runnable sending(PeerLink link, int first) {
    return () -> {
      link.send(MESSAGES.get(first));
      link.send(MESSAGES.get(first + 1));
    };
  }

  /// Bytes of a packet with this message alone.
  private static int packet(Message message) {
    return PeerCodec.encode(List.of(message), PeerCodec.size(message), false).length;
  }

  private static boolean inOrder(List<Message> sent, int first) {
    return sent.indexOf(MESSAGES.get(first)) < sent.indexOf(MESSAGES.get(first + 1));
  }

  private static void require(boolean condition, Object seen) {
    if (!condition) {
      throw new AssertionError(seen);
    }
  }
}
