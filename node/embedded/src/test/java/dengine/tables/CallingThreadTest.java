package dengine.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.ClusterUnavailableException;
import dengine.api.RateLimitedException;
import dengine.api.ReadPolicy;
import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.api.service.ServiceFailedException;
import dengine.embedded.EmbeddedService;
import dengine.engine.spi.MemoryBudget;
import dengine.machine.Service;
import dengine.machine.Table;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Queries that run on their callers' threads keep their limits, and leave those threads unchanged.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class CallingThreadTest {
  record Put(String text) implements Command<Void> {}

  record ThreadId() implements Query<Long> {}

  record Notes(Table<Integer, String> texts) {}

  private static final Service<Notes, Void> DEFAULT =
      Service.transactional("notes", Notes.class)
          .action(Put.class, (notes, put, context) -> notes.texts.put(1, put.text))
          .query(ThreadId.class, (notes, query) -> threadId());

  private static final Service<Notes, Void> SERVICE = DEFAULT.queriesOnCallingThread();

  @TempDir Path directory;

  private final CompletableFuture<Thread> started = new CompletableFuture<>();

  @Test
  void onlyBlockingCallsOfAServiceThatDeclaresItRunThere() {
    try (var cluster = new TablesCluster(directory, 1).startAll(DEFAULT)) {
      assertThat(cluster.node(1).service(DEFAULT).query(new ThreadId())).isNotEqualTo(threadId());

      var notes = cluster.startAll(SERVICE).node(1).service(SERVICE);

      for (ReadPolicy policy : ReadPolicy.values()) {
        assertThat(notes.query(new ThreadId(), policy)).isEqualTo(threadId());
      }
      assertThat(notes.<Long>read(state -> threadId())).isEqualTo(threadId());
      assertThat(notes.queryAsync(new ThreadId()).join()).isNotEqualTo(threadId());
    }
  }

  @Test
  void failuresAndInterruptsLeaveTheThreadUsable() {
    try (var cluster = new TablesCluster(directory, 1).startAll(SERVICE)) {
      var notes = cluster.node(1).service(SERVICE);

      assertThatThrownBy(() -> notes.read(state -> notes.query(new ThreadId())))
          .isInstanceOf(ServiceFailedException.class)
          .cause()
          .hasMessageContaining("cannot call its own service");
      assertThatThrownBy(() -> notes.read(state -> state.texts).get(1))
          .hasMessageContaining("valid only during");
      notes.submit(new Put("text"));
      Thread.currentThread().interrupt();
      assertThat(notes.query(new ThreadId(), ReadPolicy.EVENTUAL)).isEqualTo(threadId());
      assertThat(Thread.interrupted()).isTrue();
    }
  }

  @Test
  @Tag("medium")
  void anInterruptEndsTheWaitForAMajority() {
    try (var cluster = new TablesCluster(directory, 2).startAll(SERVICE)) {
      cluster.stop(2);

      Thread.currentThread().interrupt();

      assertThatThrownBy(() -> cluster.node(1).service(SERVICE).query(new ThreadId()))
          .isInstanceOf(ClusterUnavailableException.class)
          .hasMessageContaining("interrupted");
      assertThat(Thread.interrupted()).isTrue();
    }
  }

  @Test
  @Tag("medium")
  void anEndlessScanFailsAtItsTimeLimit() {
    String name = Thread.currentThread().getName();
    try (var cluster =
        new TablesCluster(directory, 1)
            .set("raft.general_raft_timeout_duration_in_ms", "2s")
            .startAll(SERVICE)) {
      var notes = cluster.node(1).service(SERVICE);

      assertThatThrownBy(() -> notes.read(this::scanForever))
          .isInstanceOf(ServiceFailedException.class)
          .hasMessageContaining("time limit");

      assertThat(started).isCompletedWithValue(Thread.currentThread());
      assertThat(Thread.interrupted()).isFalse();
      assertThat(Thread.currentThread().getName()).isEqualTo(name);
      assertThat(notes.query(new ThreadId())).isEqualTo(threadId());
    }
  }

  @Test
  @Tag("medium")
  void aQueryThatKeepsTooManyOldRowsFails() {
    try (var cluster =
        new TablesCluster(directory, 1)
            .customize((id, builder) -> builder.memory(MemoryBudget.ofBytes(64 << 20)))
            .startAll(SERVICE)) {
      var notes = cluster.node(1).service(SERVICE);
      FutureTask<?> scan = startScan(notes);

      for (int round = 0; round < 30; round++) {
        notes.submit(new Put("x".repeat(1_000_000)));
      }

      assertThatThrownBy(scan::get).cause().isInstanceOf(RateLimitedException.class);
    }
  }

  private FutureTask<?> startScan(EmbeddedService<Notes, Void> notes) {
    var scan = new FutureTask<>(() -> notes.read(this::scanForever));
    Thread caller = Thread.startVirtualThread(scan);
    assertThat(started.join()).isSameAs(caller);
    return scan;
  }

  private boolean scanForever(Notes notes) {
    while (notes.texts.get(2).isEmpty()) {
      started.complete(Thread.currentThread());
    }
    return true;
  }

  private static long threadId() {
    return Thread.currentThread().threadId();
  }
}
