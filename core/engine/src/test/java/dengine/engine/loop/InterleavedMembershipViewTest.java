package dengine.engine.loop;

import dengine.engine.Configuration;
import dengine.engine.spi.Transport;
import dengine.fixtures.interleaving.ModelThreads;
import dengine.raft.Effect;
import dengine.raft.Membership;
import dengine.raft.Message;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A model checker interleaves turns of the event loop, which commit configurations, with new
/// subscribers.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
@Tag("slow")
public class InterleavedMembershipViewTest {

  private static final int INVOCATIONS = ModelThreads.invocations(300);

  @Test
  void aNewSubscriberSeesTheLastConfigurationAndNeverAnOlderOneAfterANewerOne() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          Bench bench = new Bench();
          ModelThreads.run(
              bench.carrier,
              () -> {
                bench.commit(1);
                bench.commit(2);
              },
              bench::watch);
          bench.mustHaveSeen(2);
        });
  }

  /// A view and one subscriber. Plain fields on purpose: they are correct only if callbacks never
  /// overlap.
  private static final class Bench implements Transport {
    private final ModelThreads carrier = new ModelThreads();
    private final MembershipView membership;
    private long seen = -1;
    private boolean wrong;

    Bench() {
      Configuration initial = new Configuration(0, Membership.of(1), true);
      this.membership = new MembershipView(1, initial, initial, this, carrier);
      ModelThreads.share(this, membership);
    }

    void commit(long index) {
      membership.configured(new Effect.Configured(index, Membership.of(1), true));
    }

    void watch() {
      AutoCloseable unused = membership.watch(this::see);
    }

    private void see(Configuration configuration) {
      wrong |= configuration.index() <= seen;
      seen = configuration.index();
    }

    void mustHaveSeen(long last) {
      if (wrong || seen != last) {
        throw new AssertionError("seen " + seen + ", in order: " + !wrong);
      }
    }

    @Override
    public void start(Receiver receiver) {}

    @Override
    public void send(int to, Message message) {}

    @Override
    public void close() {}
  }
}
