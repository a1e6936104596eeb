package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.ClosedException;
import dengine.api.ReadPolicy;
import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.machine.Service;
import dengine.machine.Table;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A node may be closed while a thread of the application reads its store.
@Tag("medium")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class CloseDuringQueryTest {
  record Put(String text) implements Command<Void> {}

  record IsEmpty() implements Query<Boolean> {}

  record Notes(Table<Integer, String> texts) {}

  private static final Service<Notes, Void> SERVICE =
      Service.transactional("notes", Notes.class)
          .action(Put.class, (notes, put, context) -> notes.texts.put(1, put.text))
          .query(IsEmpty.class, (notes, query) -> notes.texts.get(1).isEmpty())
          .queriesOnCallingThread();

  @TempDir Path directory;

  private final CompletableFuture<Thread> started = new CompletableFuture<>();

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void theQueryFailsAndTheStoreCanBeOpenedAgainAtOnce(String store) {
    FutureTask<Boolean> scan;
    try (var engine = OneNode.start(directory, store, SERVICE)) {
      var notes = engine.service(SERVICE);
      notes.submit(new Put("text"));
      scan = new FutureTask<>(() -> notes.read(this::scanForever));
      Thread caller = Thread.startVirtualThread(scan);
      assertThat(started.join()).isSameAs(caller);
    }

    try (var engine = OneNode.start(directory, store, SERVICE)) {
      assertThatThrownBy(scan::get).cause().isInstanceOf(ClosedException.class);
      assertThat(engine.service(SERVICE).read(notes -> notes.texts.get(1)).orElseThrow())
          .isEqualTo("text");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void shortQueriesInAnyStageFailAsClosed(String store) throws InterruptedException {
    List<FutureTask<Boolean>> callers = new ArrayList<>();
    CountDownLatch busy = new CountDownLatch(1000);
    try (var engine = OneNode.start(directory, store, SERVICE)) {
      var notes = engine.service(SERVICE);
      for (ReadPolicy policy : ReadPolicy.values()) {
        callers.add(
            new FutureTask<>(
                () -> {
                  while (notes.query(new IsEmpty(), policy)) {
                    busy.countDown();
                  }
                  return false;
                }));
        Thread.ofPlatform().start(callers.getLast());
      }
      busy.await();
    }

    OneNode.start(directory, store, SERVICE).close();

    callers.forEach(it -> assertThatThrownBy(it::get).cause().isInstanceOf(ClosedException.class));
  }

  private boolean scanForever(Notes notes) {
    while (notes.texts.rows().from(0).count() == 1) {
      started.complete(Thread.currentThread());
    }
    return true;
  }
}
