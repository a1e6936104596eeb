package dengine.grpc.service;

import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.ReadPolicy;
import dengine.grpc.call.ProtoValues;
import java.util.Optional;

/// Converts key ranges and their results to and from protobuf messages.
final class RangeMessages {

  private RangeMessages() {}

  static KeyRange read(dengine.proto.v1.KeyRange message) {
    return new KeyRange(
        ProtoValues.bytes(message.getFrom()),
        message.hasTo() ? Optional.of(ProtoValues.bytes(message.getTo())) : Optional.empty());
  }

  /// @throws InvalidRequestException for what this release does not know
  static RangeQuery read(dengine.proto.v1.RangeQuery message) {
    return new RangeQuery(
        read(message.getKeys()),
        message.getLimit() < 0 ? Integer.MAX_VALUE : message.getLimit(),
        ProtoValues.revision(message.getRevision()),
        one(RangeQuery.Content.values(), "content", message.getContentValue()),
        one(RangeQuery.Order.values(), "order", message.getOrderValue()),
        message.getDescending(),
        new RangeQuery.Revisions(
            message.getLeastModRevision(),
            message.getMostModRevision(),
            message.getLeastCreateRevision(),
            message.getMostCreateRevision()),
        ReadPolicy.LINEARIZABLE);
  }

  /// The constants of the API are in the order of the numbers on the wire.
  private static <T> T one(T[] all, String field, int number) {
    if (number < 0 || number >= all.length) {
      throw new InvalidRequestException(field + " of a query", number, "0 to " + (all.length - 1));
    }
    return all[number];
  }

  static dengine.proto.v1.RangeResult write(RangeResult result) {
    dengine.proto.v1.RangeResult.Builder message =
        dengine.proto.v1.RangeResult.newBuilder()
            .setRevision(result.revision())
            .setCount(result.count())
            .setMore(result.more());
    for (Entry entry : result.entries()) {
      KeyValue record = entry.keyValue();
      message.addEntries(
          dengine.proto.v1.Entry.newBuilder()
              .setKey(ProtoValues.byteString(record.key()))
              .setValue(ProtoValues.byteString(record.value()))
              .setCreateRevision(record.createRevision())
              .setModRevision(record.modRevision())
              .setVersion(record.version())
              .setLease(entry.lease()));
    }
    return message.build();
  }
}
