package dengine.etcd.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.engine.spi.MemoryBudget;
import dengine.etcd.watch.WatchHub.EtcdWatch;
import dengine.kv.Command;
import dengine.kv.KvStore;
import dengine.kv.Limits;
import dengine.kv.TestBatch;
import dengine.kv.VersionHistory;
import dengine.proto.etcd.Event;
import dengine.proto.etcd.WatchCreateRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The history keeps two changes, and the hub works on the test's thread.
final class WatchHubTest {

  private static final class Client implements WatchHub.Receiver {
    final List<String> got = new ArrayList<>();
    boolean ready = true;

    @Override
    public boolean isReady() {
      return ready;
    }

    @Override
    public boolean send(EtcdWatch watch, long revision, List<Event> events) {
      if (ready) {
        events.forEach(event -> got.add(event.getKv().getKey().toStringUtf8()));
      }
      return ready;
    }

    @Override
    public void compacted(EtcdWatch watch, long oldest) {
      got.add("compacted");
    }

    @Override
    public void reportProgress() {}
  }

  private final KvStore store = new KvStore(Limits.DEFAULT);
  private WatchHub hub;

  @BeforeEach
  void start() {
    store.keepHistory(new VersionHistory(new VersionHistory.Bounds(2, 1 << 20, 1_000_000)));
    store.history().switchOn();
    put("first");
    hub = new WatchHub(store, MemoryBudget.wholeHeap(), Runnable::run);
  }

  /// One batch, with a revision for each key.
  private void put(String... keys) {
    TestBatch batch = TestBatch.after(store);
    for (String key : keys) {
      batch.add(new Command.Put(Bytes.of(key), Bytes.EMPTY, 0).encode());
    }
    store.apply(batch);
  }

  private Client watch(String prefix) {
    Client client = new Client();
    var wish = WatchCreateRequest.newBuilder().setPrevKv(true).build();
    hub.run(() -> hub.add(new EtcdWatch(client, 1, KeyRange.prefix(prefix), wish), 0));
    return client;
  }

  @Test
  void aWatchThatIsOvertakenEndsAlone() {
    Client overtaken = watch("a");
    Client other = watch("b");

    put("a", "a", "a", "a", "b");

    assertThat(overtaken.got).containsExactly("compacted");
    assertThat(other.got).containsExactly("b");
  }

  @Test
  void aWatchThatHasToWaitNeedsNoChangesOfOtherKeys() {
    Client waiting = watch("a");
    waiting.ready = false;
    put("x", "y", "z", "a1", "a2");

    waiting.ready = true;
    hub.wake();

    assertThat(waiting.got).containsExactly("a1", "a2");
  }
}
