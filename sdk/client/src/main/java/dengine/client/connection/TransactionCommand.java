package dengine.client.connection;

import com.google.protobuf.ByteString;
import dengine.api.Condition;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.expiry.Expiry;
import dengine.proto.v1.Command;
import dengine.proto.v1.Condition.Comparison;
import dengine.proto.v1.GetResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Encodes a transaction and decodes its reply.
public final class TransactionCommand {

  private TransactionCommand() {}

  /// The command for a transaction.
  ///
  /// @throws dengine.api.InvalidRequestException for a time to live that is out of range
  public static ClientCommand<TransactionResult> of(Transaction transaction) {
    return new ClientCommand<>(
        ClientCommand.Kind.WRITE,
        Command.newBuilder().setTransaction(wire(transaction)).build(),
        reply -> {
          if (!reply.hasTransaction()) {
            throw new IllegalArgumentException("a reply of kind " + reply.getResultCase());
          }
          return result(transaction, reply.getTransaction());
        });
  }

  private static dengine.proto.v1.Condition wire(Condition condition) {
    if (condition instanceof Condition.OfRange range) {
      return wire(range.each()).toBuilder()
          .clearKey()
          .setRange(QueryCommand.wire(range.keys()))
          .build();
    }
    dengine.proto.v1.Condition.Builder message =
        dengine.proto.v1.Condition.newBuilder().setKey(ClientCommand.wire(condition.key()));
    if (condition instanceof Condition.OfValue of) {
      message.setComparison(wire(of.comparison())).setValue(ClientCommand.wire(of.value()));
    } else if (condition instanceof Condition.OfCounter of) {
      message.setComparison(wire(of.comparison()));
      switch (of.counter()) {
        case VERSION -> message.setVersion(of.number());
        case CREATE_REVISION -> message.setCreateRevision(of.number());
        case MOD_REVISION -> message.setModRevision(of.number());
        case LEASE -> message.setLease(of.number());
      }
    }
    return message.build();
  }

  private static dengine.proto.v1.Transaction wire(Transaction transaction) {
    dengine.proto.v1.Transaction.Builder message = dengine.proto.v1.Transaction.newBuilder();
    transaction.conditions().forEach(condition -> message.addConditions(wire(condition)));
    transaction.operations().forEach(operation -> message.addOperations(wire(operation)));
    transaction.alternatives().forEach(operation -> message.addAlternatives(wire(operation)));
    return message.build();
  }

  private static long millis(Optional<Duration> ttl) {
    return ttl.isEmpty() ? Expiry.NEVER.encode() : TimeToLive.millis(ttl.get());
  }

  private static Comparison wire(Condition.Comparison comparison) {
    return switch (comparison) {
      case EQUAL -> Comparison.COMPARISON_EQUAL;
      case NOT_EQUAL -> Comparison.COMPARISON_NOT_EQUAL;
      case GREATER -> Comparison.COMPARISON_GREATER;
      case LESS -> Comparison.COMPARISON_LESS;
    };
  }

  private static dengine.proto.v1.Operation wire(Operation operation) {
    dengine.proto.v1.Operation.Builder message = dengine.proto.v1.Operation.newBuilder();
    ByteString key = ClientCommand.wire(operation.key());
    if (operation instanceof Operation.Put put) {
      message.setPut(
          dengine.proto.v1.Operation.Put.newBuilder()
              .setKey(key)
              .setValue(ClientCommand.wire(put.value()))
              .setTtlMs(millis(put.ttl())));
    } else if (operation instanceof Operation.Delete) {
      message.setDelete(key);
    } else if (operation instanceof Operation.Query query) {
      message.setQuery(QueryCommand.wire(query.query()));
    } else if (operation instanceof Operation.DeleteRange range) {
      message.setDeleteRange(QueryCommand.wire(range.keys()));
    } else if (operation instanceof Operation.Touch touch) {
      message.setTouch(
          dengine.proto.v1.Operation.Touch.newBuilder().setKey(key).setTtlMs(millis(touch.ttl())));
    } else if (operation instanceof Operation.Nested nested) {
      message.setNested(wire(nested.transaction()));
    } else {
      message.setGet(key);
    }
    return message.build();
  }

  /// Whether the transaction only puts, touches and deletes single keys.
  static boolean readsNothing(dengine.proto.v1.Transaction message) {
    return Stream.of(message.getOperationsList(), message.getAlternativesList())
        .flatMap(List::stream)
        .allMatch(one -> one.hasPut() || one.hasTouch() || one.hasDelete());
  }

  /// The values in a transaction, in the order in which servers check them.
  static List<ClientCommand.Value> values(dengine.proto.v1.Transaction message) {
    List<ClientCommand.Value> values = new ArrayList<>();
    for (dengine.proto.v1.Condition condition : message.getConditionsList()) {
      if (condition.hasValue()) {
        values.add(new ClientCommand.Value("expected bytes", condition.getValue().size()));
      }
    }
    for (List<dengine.proto.v1.Operation> operations :
        List.of(message.getOperationsList(), message.getAlternativesList())) {
      for (dengine.proto.v1.Operation operation : operations) {
        if (operation.hasPut()) {
          int bytes = operation.getPut().getValue().size();
          values.add(new ClientCommand.Value("value bytes", bytes));
        }
      }
    }
    return values;
  }

  private static TransactionResult result(
      Transaction transaction, dengine.proto.v1.TransactionResult result) {
    List<Optional<KeyValue>> found = new ArrayList<>();
    List<TransactionResult> nested = new ArrayList<>();
    for (Operation operation :
        result.getSucceeded() ? transaction.operations() : transaction.alternatives()) {
      if (operation instanceof Operation.Get) {
        if (found.size() == result.getFoundCount()) {
          throw new IllegalArgumentException("fewer results than reads");
        }
        GetResult one = result.getFound(found.size());
        found.add(
            one.hasRecord()
                ? Optional.of(ClientCommand.record(operation.key(), one.getRecord()))
                : Optional.empty());
      } else if (operation instanceof Operation.Nested inner) {
        if (nested.size() == result.getNestedCount()) {
          throw new IllegalArgumentException("fewer results than nested transactions");
        }
        nested.add(result(inner.transaction(), result.getNested(nested.size())));
      }
    }
    return new TransactionResult(
        result.getSucceeded(),
        result.getRevision(),
        found,
        result.getRangesList().stream().map(QueryCommand::result).collect(Collectors.toList()),
        result.getRemovedList(),
        nested);
  }
}
