package dengine.etcd.kv;

import com.google.protobuf.ByteString;
import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.ReadPolicy;
import dengine.etcd.call.EtcdErrors;
import dengine.grpc.call.ProtoValues;
import dengine.proto.etcd.KeyValue;
import dengine.proto.etcd.RangeRequest;
import dengine.proto.etcd.RangeResponse;
import dengine.proto.etcd.ResponseHeader;

/// Converts key ranges and their results to and from etcd's messages.
public final class KvMessages {

  /// As the end of a range it means that there is none; as its beginning, the least key.
  public static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private KvMessages() {}

  /// The key of a request, which must not be empty.
  public static Bytes key(ByteString key) {
    if (key.isEmpty()) {
      throw EtcdErrors.emptyKey();
    }
    return ProtoValues.bytes(key);
  }

  public static KeyRange range(ByteString key, ByteString end) {
    Bytes from = key(key);
    if (end.isEmpty()) {
      return KeyRange.only(from);
    }
    return end.equals(ZERO) ? KeyRange.from(from) : KeyRange.of(from, ProtoValues.bytes(end));
  }

  static RangeQuery query(RangeRequest request) {
    RangeQuery.Order order =
        switch (request.getSortTarget()) {
          case KEY -> RangeQuery.Order.KEY;
          case VERSION -> RangeQuery.Order.VERSION;
          case CREATE -> RangeQuery.Order.CREATE_REVISION;
          case MOD -> RangeQuery.Order.MOD_REVISION;
          case VALUE -> RangeQuery.Order.VALUE;
          case UNRECOGNIZED -> throw EtcdErrors.invalidSortOption();
        };
    boolean descending =
        switch (request.getSortOrder()) {
          case NONE, ASCEND -> false;
          case DESCEND -> true;
          case UNRECOGNIZED -> throw EtcdErrors.invalidSortOption();
        };
    RangeQuery.Content content =
        request.getCountOnly()
            ? RangeQuery.Content.COUNT
            : request.getKeysOnly() ? RangeQuery.Content.KEYS : RangeQuery.Content.ENTRIES;
    return new RangeQuery(
        range(request.getKey(), request.getRangeEnd()),
        Math.clamp(request.getLimit(), 0, Integer.MAX_VALUE),
        Math.max(0, request.getRevision()),
        content,
        order,
        descending,
        new RangeQuery.Revisions(
            request.getMinModRevision(),
            request.getMaxModRevision(),
            request.getMinCreateRevision(),
            request.getMaxCreateRevision()),
        request.getSerializable() ? ReadPolicy.EVENTUAL : ReadPolicy.LINEARIZABLE);
  }

  static RangeResponse response(ResponseHeader header, RangeResult result) {
    RangeResponse.Builder response =
        RangeResponse.newBuilder()
            .setHeader(header)
            .setCount(result.count())
            .setMore(result.more());
    result.entries().forEach(entry -> response.addKvs(record(entry)));
    return response.build();
  }

  public static KeyValue record(Entry entry) {
    dengine.api.KeyValue record = entry.keyValue();
    return KeyValue.newBuilder()
        .setKey(ProtoValues.byteString(record.key()))
        .setValue(ProtoValues.byteString(record.value()))
        .setCreateRevision(record.createRevision())
        .setModRevision(record.modRevision())
        .setVersion(record.version())
        .setLease(entry.lease())
        .build();
  }
}
