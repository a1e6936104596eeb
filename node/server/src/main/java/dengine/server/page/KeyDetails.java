package dengine.server.page;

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
import dengine.grpc.request.Request;
import dengine.kv.KeyValueStore;
import dengine.server.http.HttpPost;
import dengine.server.http.HttpQuery;
import java.time.Duration;

/// Reads one key and its earlier versions.
record KeyDetails(KeyValueStore store) {

  private static final int PAGE_VERSIONS = 10;

  JsonObject json(Visitor visitor, HttpQuery query) {
    Bytes key = Wire.bytes(query, "key");
    long revision = Wire.number(query, "revision", 10);
    Entry entry = read(visitor, RangeQuery.of(KeyRange.only(key)).at(revision));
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

  /// The versions at and before a revision, newest first and without values.
  static JsonObject history(Visitor visitor, HttpQuery query) {
    RangeQuery key = RangeQuery.of(KeyRange.only(Wire.bytes(query, "key"))).keysOnly();
    long revision = Wire.number(query, "revision", 10);
    JsonObject json = new JsonObject();
    JsonArray versions = new JsonArray();
    json.add("versions", versions);
    try {
      Entry entry;
      do {
        entry = read(visitor, key.at(revision));
        versions.add(Wire.metadata(entry));
        revision = entry.keyValue().modRevision() - 1;
      } while (entry.keyValue().version() > 1 && versions.size() < PAGE_VERSIONS);
    } catch (CompactedException compacted) {
      json.addProperty("compacted", true);
    }
    return json;
  }

  private static Entry read(Visitor visitor, RangeQuery key) {
    return visitor.read(key).entries().stream()
        .findFirst()
        .orElseThrow(() -> NotFoundException.key(key.keys().from()));
  }
}
