package dengine.embedded.http.console;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dengine.api.Bytes;
import dengine.api.ClusterUnavailableException;
import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.NotFoundException;
import dengine.api.NotLeaderException;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.embedded.http.HttpPost;
import dengine.embedded.http.HttpQuery;
import dengine.kv.KeyValueStore;
import dengine.kv.history.History;
import dengine.kv.history.RemovedKey;
import dengine.kv.request.Request;
import java.time.Duration;

/// Reads one key and its earlier versions.
record KeyDetails(KeyValueStore store) {

  private static final int PAGE_VERSIONS = 10;

  /// A version that expired takes three reads to find.
  private static final int PAGE_READS = 3 * PAGE_VERSIONS;

  /// With the parameter `latest`, the read is linearizable, and therefore needs a leader.
  JsonObject json(Visitor visitor, HttpQuery query) {
    Bytes key = Wire.bytes(query, "key");
    long revision = Wire.number(query, "revision", 10);
    RangeQuery wanted = RangeQuery.of(KeyRange.only(key)).at(revision);
    RangeResult found =
        query.parameter("latest").isEmpty()
            ? visitor.read(wanted)
            : visitor.run(new Request.Query(wanted));
    Entry entry =
        found.entries().stream().findFirst().orElseThrow(() -> NotFoundException.key(key));
    JsonObject json = Wire.metadata(entry);
    json.addProperty("size", entry.value().length());
    if (entry.value().length() <= HttpPost.MAX_BODY_BYTES) {
      json.addProperty("value", Wire.encode(entry.value()));
    }
    visitor.whyReadOnly(key).ifPresent(why -> json.addProperty("readOnly", why));
    // The exact time costs a log entry, which permanent keys do not need.
    if (revision == 0 && store.timeLeft(key) != 0) {
      json.addProperty("ttlMillis", millisLeft(visitor, key));
    }
    return json;
  }

  /// At least 1, even if the key has just expired.
  private long millisLeft(Visitor visitor, Bytes key) {
    try {
      return visitor.run(new Request.TimeLeft(key)).map(Duration::toMillis).orElse(1L);
    } catch (ClusterUnavailableException | NotLeaderException noLeader) {
      return Math.max(1, store.timeLeft(key));
    }
  }

  /// The versions at and before a revision, newest first and without values. It continues across
  /// deletions, and `next` is the revision of the next page.
  JsonObject history(Visitor visitor, HttpQuery query) {
    Bytes key = Wire.bytes(query, "key");
    long revision = Wire.number(query, "revision", 10);
    JsonObject json = new JsonObject();
    JsonArray versions = new JsonArray();
    json.add("versions", versions);
    long floor = store.history().floor();
    if (floor != History.OFF) {
      json.addProperty("oldestRevision", floor);
    }
    try {
      for (int reads = 0; reads < PAGE_READS && versions.size() < PAGE_VERSIONS; reads++) {
        // This also checks the visitor's permission, so it must come before the index lookup.
        RangeResult found = visitor.read(RangeQuery.of(KeyRange.only(key)).keysOnly().at(revision));
        long readAt = revision == 0 ? found.revision() : revision;
        if (found.entries().isEmpty()) {
          revision = new RemovedKey(store.history().current(), key).revisionBefore(readAt);
        } else {
          Entry entry = found.entries().getFirst();
          JsonObject version = Wire.metadata(entry);
          // The revision that wrote this version may be compacted.
          version.addProperty("readAt", readAt);
          versions.add(version);
          revision = entry.keyValue().modRevision() - 1;
        }
        if (revision == 0) {
          return json;
        }
      }
      json.addProperty("next", revision);
    } catch (CompactedException compacted) {
      json.addProperty("compacted", true);
    }
    return json;
  }
}
