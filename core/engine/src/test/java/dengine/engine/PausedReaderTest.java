package dengine.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Readers that stand still between the confirmation of their read and the read itself.
@Timeout(60)
final class PausedReaderTest extends NodesFixture {

  /// A leader confirms a read of its own. The reader is paused meanwhile another node takes over.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void aLeaseReadIsNotOlderThanALinearizableReadBeforeIt(boolean viaLeader) {
    startThree();
    Node old = leader();
    AtomicReference<Runnable> paused = new AtomicReference<>();
    CompletableFuture<List<String>> linearizable =
        old.read(viaLeader, () -> List.copyOf(journals.get(old.id()).lines), paused::set, LONG);
    until(() -> paused.get() != null);

    transfer(old, 0);
    until(() -> nodes.values().stream().anyMatch(n -> n != old && n.isLeading()));
    Node next = nodes.values().stream().filter(n -> n != old && n.isLeading()).findFirst().get();
    journals.forEach(
        (id, journal) -> {
          if (id != next.id()) {
            journal.resume.countDown();
          }
        });
    var unused = propose(next, "hang", LONG); // committed, and not yet applied where it leads
    until(() -> journals.get(old.id()).lines.contains("hang"));

    paused.get().run();
    boolean succeeded = linearizable.isDone() && !linearizable.isCompletedExceptionally();
    boolean seen = succeeded && linearizable.join().contains("hang");
    AtomicReference<List<String>> later = new AtomicReference<>();
    until(
        () -> {
          Optional<List<String>> lease =
              next.readWithLease(() -> List.copyOf(journals.get(next.id()).lines));
          lease.ifPresent(later::set);
          return lease.isPresent();
        });
    journals.get(next.id()).resume.countDown();
    assertThat(seen && !later.get().contains("hang"))
        .as("a linearizable read saw it, and a later lease read did not")
        .isFalse();
  }
}
