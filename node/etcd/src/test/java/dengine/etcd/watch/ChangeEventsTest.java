package dengine.etcd.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.api.CompactedException;
import dengine.api.KeyRange;
import dengine.kv.Command;
import dengine.kv.ExpiryBudget;
import dengine.kv.KvStore;
import dengine.kv.Limits;
import dengine.kv.TestBatch;
import dengine.kv.VersionHistory;
import dengine.kv.VersionHistory.Change;
import dengine.proto.etcd.Event;
import dengine.proto.etcd.Event.EventType;
import dengine.proto.etcd.WatchCreateRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ChangeEventsTest {

  @Test
  void aKeyThatHasExpiredSinceWasWrittenAllTheSame() {
    KvStore store = new KvStore(Limits.DEFAULT, new ExpiryBudget(1, 0, 1));
    VersionHistory history = new VersionHistory(new VersionHistory.Bounds(100, 1 << 20, 1_000_000));
    history.switchOn();
    store.keepHistory(history);
    Bytes value = Bytes.of("v");
    TestBatch.apply(store, new Command.Put(Bytes.of("a"), value, 3));
    TestBatch.apply(store, new Command.Put(Bytes.of("b"), value, 2));
    TestBatch.apply(store, new Command.Delete(Bytes.of("c")));
    TestBatch.apply(store, new Command.Delete(Bytes.of("c")));
    assertThat(store.get(Bytes.of("b"))).as("expired, and not removed yet").isEmpty();

    int events = 0;
    for (Change change = history.changeBefore(0).next(); change != null; change = change.next()) {
      boolean isWrite = change.revision() <= 2;
      assertThat(ChangeEvents.event(store, change).getType())
          .as("%s at revision %s", change.key(), change.revision())
          .isEqualTo(isWrite ? EventType.PUT : EventType.DELETE);
      events++;
    }
    assertThat(events).isEqualTo(3);
  }

  @Test
  void aForgottenChangeIsNotReportedWithALaterValue() {
    KvStore store = new KvStore(Limits.DEFAULT, new ExpiryBudget(1, 0, 1));
    VersionHistory history = new VersionHistory(new VersionHistory.Bounds(2, 1 << 20, 1_000_000));
    history.switchOn();
    store.keepHistory(history);
    TestBatch.apply(store, new Command.Put(Bytes.of("a"), Bytes.of("first"), 0));
    Change first = history.changeBefore(1);

    for (int i = 0; i < 5; i++) {
      TestBatch.apply(store, new Command.Put(Bytes.of("a"), Bytes.of("later"), 0));
    }

    assertThatThrownBy(() -> ChangeEvents.event(store, first))
        .isInstanceOf(CompactedException.class);
  }

  @Test
  void aKeyThatExpiresWithTheEntryThatCreatesItAnewIsDeletedFirst() {
    KvStore store = new KvStore(Limits.DEFAULT);
    store.keepHistory(new VersionHistory(VersionHistory.Bounds.DEFAULT));
    store.history().switchOn();
    TestBatch.apply(store, new Command.Put(Bytes.of("a"), Bytes.of("old"), 1));
    TestBatch.apply(store, new Command.Put(Bytes.of("a"), Bytes.of("new")));
    var wish = WatchCreateRequest.newBuilder().setPrevKv(true).build();
    List<Event> events = new ArrayList<>();

    new ChangeEvents(store, store.history().changeBefore(2))
        .addTo(events, new WatchHub.EtcdWatch(null, 1, KeyRange.all(), wish));

    assertThat(events).map(Event::getType).containsExactly(EventType.DELETE, EventType.PUT);
    assertThat(events).map(Event::hasPrevKv).containsExactly(true, false);
  }
}
