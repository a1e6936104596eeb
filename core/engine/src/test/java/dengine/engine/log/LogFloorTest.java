package dengine.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.application.CommittedEntries;
import dengine.engine.spi.LogStore;
import dengine.raft.Entry;
import dengine.raft.Position;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class LogFloorTest {
  private static final CommittedEntries BOUNDS =
      new CommittedEntries(new Position(2, 1), 9, List.of());

  private final LogFloor floor = new LogFloor();

  @Test
  void entriesThatWereCompactedAfterTheRequestOrAreNotCommittedAreNotRead() {
    floor.raise(new Position(5, 1));
    floor.raise(new Position(3, 1));

    assertThat(read(5, () -> {})).isEqualTo(new CommittedEntries(new Position(5, 1), 9, List.of()));
    assertThat(read(6, () -> {}).entries()).map(Entry::index).containsExactly(6L, 7L, 8L, 9L);
    assertThat(read(10, () -> {}).entries()).isEmpty();
  }

  @Test
  void aCompactionWaitsForTheReadInFlightButNotForTheNextOne() throws Exception {
    Thread compaction = new Thread(() -> floor.raise(new Position(5, 1)));

    CommittedEntries first =
        read(
            3,
            () -> {
              compaction.start();
              while (compaction.getState() == Thread.State.RUNNABLE) {
                Thread.onSpinWait();
              }
              assertThat(compaction.getState()).isEqualTo(Thread.State.BLOCKED);
            });
    compaction.join();

    assertThat(first.entries()).hasSize(7);
    assertThat(read(3, () -> {}).entries()).isEmpty();
  }

  private CommittedEntries read(long from, Runnable meanwhile) {
    InvocationHandler reads =
        (proxy, method, range) -> {
          meanwhile.run();
          return LongStream.rangeClosed((long) range[0], (long) range[1])
              .mapToObj(index -> new Entry(index, 1, 0, Entry.Kind.NOOP, new byte[0]))
              .toList();
        };
    Class<?>[] types = {LogStore.class};
    var log = (LogStore) Proxy.newProxyInstance(types[0].getClassLoader(), types, reads);
    return floor.read(log, BOUNDS, from, Integer.MAX_VALUE);
  }
}
