package dengine.grpc.peer;

import dengine.fixtures.interleaving.ModelThreads;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Lets a model checker interleave threads that set addresses, start and close the links.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
@Tag("slow")
public class InterleavedPeerLinksTest {

  private static final int INVOCATIONS = ModelThreads.invocations(50);
  private static final TransportOptions OPTIONS = TransportOptions.of("127.0.0.1:0", 7, 1);

  @Test
  void aLinkThatStartsWhileItsPeerMovesConnectsToWhereItIs() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelNetwork network = new ModelNetwork(OPTIONS);
          PeerLinks links = new PeerLinks(network);
          links.setAddress(2, "before:1");
          ModelThreads.share(network, links);
          ModelThreads.run(
              network.threads, () -> links.start(network), () -> links.setAddress(2, "after:1"));
          mustBeConnectedTo("after:1", links, network);
        });
  }

  @Test
  void aPeerWhoseAddressIsSetByTwoThreadsIsConnectedToOnce() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelNetwork network = new ModelNetwork(OPTIONS);
          PeerLinks links = new PeerLinks(network);
          links.start(network);
          ModelThreads.share(network, links);
          ModelThreads.run(
              network.threads,
              () -> {
                links.setAddress(2, "before:1");
                links.setAddress(2, "here:1");
              },
              () -> links.setAddress(2, "here:1"));
          mustBeConnectedTo("here:1", links, network);
        });
  }

  @Test
  void noConnectionOutlivesTheLinksHoweverLateItsPeerBecomesKnown() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelNetwork network = new ModelNetwork(OPTIONS);
          PeerLinks links = new PeerLinks(network);
          ModelThreads.share(network, links);
          ModelThreads.run(
              network.threads,
              () -> {
                links.start(network);
                links.setAddress(2, "here:1");
              },
              () -> {
                links.close();
                network.loop.shutdown();
              });
          require(network.open == 0, network.open);
        });
  }

  @Test
  void aPeerThatIsForgottenWhileItComesBackIsConnectedToOrNotButNeverHalf() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelNetwork network = new ModelNetwork(OPTIONS);
          PeerLinks links = new PeerLinks(network);
          links.start(network);
          links.setAddress(2, "before:1");
          ModelThreads.share(network, links);
          ModelThreads.run(
              network.threads, () -> links.forget(2), () -> links.setAddress(2, "after:1"));
          network.threads.await();
          if (links.get(2) == null) {
            require(network.open == 0, network.open);
            links.setAddress(2, "after:1");
          }
          mustBeConnectedTo("after:1", links, network);
        });
  }

  private static void mustBeConnectedTo(String address, PeerLinks links, ModelNetwork network) {
    // A closed connection is made again after a wait, which does not pass here.
    links.get(2).reconnectNow();
    network.threads.await();
    require(network.open == 1 && network.target.equals(address), network.target);
  }

  private static void require(boolean condition, Object seen) {
    if (!condition) {
      throw new AssertionError(seen);
    }
  }
}
