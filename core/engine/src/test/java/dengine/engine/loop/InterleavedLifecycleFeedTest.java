package dengine.engine.loop;

import dengine.engine.Condition;
import dengine.engine.Configuration;
import dengine.engine.Watching;
import dengine.fixtures.interleaving.ModelThreads;
import dengine.raft.Membership;
import dengine.raft.RoleChange;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A model checker interleaves turns of the event loop with new subscribers.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
@Tag("slow")
public class InterleavedLifecycleFeedTest {

  private static final int INVOCATIONS = ModelThreads.invocations(300);
  private static final Configuration MEMBERS = new Configuration(0, Membership.of(1, 2), true);

  @Test
  void aNewSubscriberMissesNothingAndSeesNothingOlderAfterSomethingNewer() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          Bench bench = new Bench();
          ModelThreads.run(
              bench.carrier,
              () -> {
                bench.turn(2);
                bench.turn(3);
              },
              bench::follow);
          bench.mustHaveSeenAllUpTo(3);
        });
  }

  /// A feed and one subscriber. Plain fields on purpose: they are correct only if callbacks never
  /// overlap.
  private static final class Bench {
    private final ModelThreads carrier = new ModelThreads();
    private final LifecycleFeed lifecycle = new LifecycleFeed(follower(1), carrier);
    private long seen;
    private boolean wrong;

    Bench() {
      ModelThreads.share(this, lifecycle);
    }

    private static RoleChange follower(long term) {
      return new RoleChange(term, RoleChange.Kind.FOLLOWER, 2);
    }

    void turn(long term) {
      lifecycle.update(follower(term), false, 0, MEMBERS);
    }

    void follow() {
      Watching unused = lifecycle.watch(this::see);
    }

    /// The first condition may be any. After that none is skipped: there is capacity for all of
    /// them.
    private void see(Condition now) {
      wrong |= seen != 0 && now.term() != seen + 1;
      seen = now.term();
    }

    void mustHaveSeenAllUpTo(long last) {
      if (wrong || seen != last) {
        throw new AssertionError("seen " + seen + ", in order: " + !wrong);
      }
    }
  }
}
