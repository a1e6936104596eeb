package dengine.grpc.service;

import dengine.api.Bytes;
import dengine.api.Condition;
import dengine.api.Condition.Comparison;
import dengine.api.InvalidRequestException;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.expiry.Expiry;
import dengine.grpc.call.ProtoValues;
import dengine.proto.v1.GetResult;
import dengine.proto.v1.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Converts transactions and their results to and from protobuf messages.
final class TransactionMessages {

  private TransactionMessages() {}

  /// @throws InvalidRequestException for what this release does not know
  static Transaction read(dengine.proto.v1.Transaction message) {
    return new Transaction(
        message.getConditionsList().stream().map(TransactionMessages::condition).toList(),
        message.getOperationsList().stream().map(TransactionMessages::operation).toList(),
        message.getAlternativesList().stream().map(TransactionMessages::operation).toList());
  }

  /// The maximum number of keys whose values are in the result.
  static int maxReads(dengine.proto.v1.Transaction message) {
    return (int) Math.max(reads(message.getOperationsList()), reads(message.getAlternativesList()));
  }

  private static long reads(List<dengine.proto.v1.Operation> operations) {
    return operations.stream()
        .mapToLong(
            one ->
                one.hasNested()
                    ? maxReads(one.getNested())
                    : one.hasGet() || one.hasQuery() ? 1 : 0)
        .sum();
  }

  private static Condition condition(dengine.proto.v1.Condition message) {
    Bytes key = ProtoValues.bytes(message.getKey());
    Comparison comparison =
        switch (message.getComparison()) {
          case COMPARISON_EQUAL -> Comparison.EQUAL;
          case COMPARISON_NOT_EQUAL -> Comparison.NOT_EQUAL;
          case COMPARISON_GREATER -> Comparison.GREATER;
          case COMPARISON_LESS -> Comparison.LESS;
          case COMPARISON_UNSPECIFIED, UNRECOGNIZED ->
              throw new InvalidRequestException(
                  "condition.comparison", message.getComparisonValue(), "1 to 4");
        };
    Condition each = condition(message, key, comparison);
    return message.hasRange() ? Condition.all(RangeMessages.read(message.getRange()), each) : each;
  }

  private static Condition condition(
      dengine.proto.v1.Condition message, Bytes key, Comparison comparison) {
    return switch (message.getGivenCase()) {
      case VALUE -> Condition.value(key, comparison, ProtoValues.bytes(message.getValue()));
      case VERSION -> Condition.version(key, comparison, message.getVersion());
      case CREATE_REVISION ->
          Condition.createRevision(key, comparison, message.getCreateRevision());
      case MOD_REVISION -> Condition.modRevision(key, comparison, message.getModRevision());
      case LEASE -> Condition.lease(key, comparison, message.getLease());
      case GIVEN_NOT_SET ->
          throw new InvalidRequestException(
              "condition.given", "absent or unknown", "one that this server's release supports");
    };
  }

  private static Operation operation(dengine.proto.v1.Operation message) {
    return switch (message.getOperationCase()) {
      case PUT -> {
        var put = message.getPut();
        yield new Operation.Put(
            ProtoValues.bytes(put.getKey()),
            ProtoValues.bytes(put.getValue()),
            timeToLive(put.getTtlMs()));
      }
      case QUERY -> Operation.query(RangeMessages.read(message.getQuery()));
      case DELETE_RANGE -> Operation.delete(RangeMessages.read(message.getDeleteRange()));
      case TOUCH ->
          new Operation.Touch(
              ProtoValues.bytes(message.getTouch().getKey()),
              timeToLive(message.getTouch().getTtlMs()));
      case NESTED -> new Operation.Nested(read(message.getNested()));
      case DELETE -> Operation.delete(ProtoValues.bytes(message.getDelete()));
      case GET -> Operation.get(ProtoValues.bytes(message.getGet()));
      case OPERATION_NOT_SET ->
          throw new InvalidRequestException(
              "operation", "absent or unknown", "one that this server's release supports");
    };
  }

  private static Optional<Duration> timeToLive(long encoded) {
    return ProtoValues.expiry(encoded) instanceof Expiry.Never
        ? Optional.empty()
        : Optional.of(TimeToLive.ofMillis(encoded));
  }

  static void write(Reply.Builder reply, TransactionResult result) {
    reply.setTransaction(write(result));
  }

  private static dengine.proto.v1.TransactionResult write(TransactionResult result) {
    dengine.proto.v1.TransactionResult.Builder message =
        dengine.proto.v1.TransactionResult.newBuilder()
            .setSucceeded(result.succeeded())
            .setRevision(result.revision());
    for (Optional<KeyValue> found : result.found()) {
      GetResult.Builder one = GetResult.newBuilder();
      found.ifPresent(record -> one.setRecord(SessionCommands.withoutKey(record)));
      message.addFound(one);
    }
    result.ranges().forEach(range -> message.addRanges(RangeMessages.write(range)));
    result.nested().forEach(nested -> message.addNested(write(nested)));
    return message.addAllRemoved(result.removed()).build();
  }
}
