package dengine.etcd.watch;

import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.etcd.kv.KvMessages;
import dengine.etcd.watch.WatchHub.EtcdWatch;
import dengine.grpc.call.ProtoValues;
import dengine.kv.KeyValueStore;
import dengine.kv.VersionHistory;
import dengine.kv.VersionHistory.Change;
import dengine.proto.etcd.Event;
import dengine.proto.etcd.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The events of one change, made when the first watch needs them and shared by all. For one
/// thread.
final class ChangeEvents {

  private final KeyValueStore store;
  private final Change change;
  private List<Event> plain = List.of();
  private List<Event> withPrevious = List.of();

  ChangeEvents(KeyValueStore store, Change change) {
    this.store = store;
    this.change = change;
  }

  /// Adds those that a watch wants.
  ///
  /// @throws CompactedException if the history has forgotten what they need
  void addTo(List<Event> events, EtcdWatch watch) {
    for (Event event : watch.withPrevious ? withPrevious() : plain()) {
      if (watch.wants(event)) {
        events.add(event);
      }
    }
  }

  /// The most that any watch has got.
  long bytes() {
    long bytes = 0;
    for (Event event : withPrevious.isEmpty() ? plain : withPrevious) {
      bytes += event.getSerializedSize();
    }
    return bytes;
  }

  /// There are two if the key expired with the entry that created it anew.
  private List<Event> plain() {
    if (plain.isEmpty()) {
      Event event = event(store, change);
      boolean anew = event.getKv().getCreateRevision() == change.revision() && change.hadKey();
      plain = anew ? List.of(deletion(change), event) : List.of(event);
    }
    return plain;
  }

  private List<Event> withPrevious() {
    if (withPrevious.isEmpty()) {
      List<Event> events = new ArrayList<>(plain());
      // A large deletion may push its own first versions out of the history. As in etcd, an event
      // whose previous value is gone comes without one.
      Optional<Entry> before = store.history().before(change);
      if (before != null && before.isPresent()) {
        events.set(
            0, events.getFirst().toBuilder().setPrevKv(KvMessages.record(before.get())).build());
      }
      withPrevious = events;
    }
    return withPrevious;
  }

  /// What the change has made of the key.
  static Event event(KeyValueStore store, Change change) {
    VersionHistory history = store.history();
    Entry now = store.entry(change.key());
    if (now == null || now.keyValue().modRevision() != change.revision()) {
      // It has changed since, or was removed.
      Optional<Entry> then = history.after(change);
      now = then == null ? at(store, change) : then.orElse(null);
    }
    if (now != null) {
      return Event.newBuilder().setKv(KvMessages.record(now)).build();
    }
    return deletion(change);
  }

  private static Event deletion(Change change) {
    return Event.newBuilder()
        .setType(Event.EventType.DELETE)
        .setKv(
            KeyValue.newBuilder()
                .setKey(ProtoValues.byteString(change.key()))
                .setModRevision(change.revision()))
        .build();
  }

  /// The key at the revision of the change, if it was not removed there. It may have expired since
  /// without being removed yet, so that it is neither in the present nor in the history.
  ///
  /// @throws CompactedException if that is forgotten
  private static @Nullable Entry at(KeyValueStore store, Change change) {
    RangeQuery query = RangeQuery.of(KeyRange.only(change.key())).at(change.revision());
    return store.query(query).entries().stream().findFirst().orElse(null);
  }
}
