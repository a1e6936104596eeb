package dengine.grpc.service;

import com.google.protobuf.ByteString;
import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.InvalidRequestException;
import dengine.api.KeyValue;
import dengine.api.Leader;
import dengine.api.Member;
import dengine.api.Page;
import dengine.api.RangeQuery;
import dengine.api.Swap;
import dengine.api.Values;
import dengine.api.WriteNumber;
import dengine.grpc.call.ProtoValues;
import dengine.grpc.call.ServiceOptions;
import dengine.proto.common.NodeRole;
import dengine.proto.v1.Command;
import dengine.proto.v1.CompareAndSwap;
import dengine.proto.v1.Get;
import dengine.proto.v1.GetMany;
import dengine.proto.v1.GetManyResult;
import dengine.proto.v1.GetResult;
import dengine.proto.v1.LeaderResult;
import dengine.proto.v1.MembersResult;
import dengine.proto.v1.Put;
import dengine.proto.v1.Record;
import dengine.proto.v1.Reply;
import dengine.proto.v1.ScanKeys;
import dengine.proto.v1.ScanResult;
import dengine.proto.v1.SwapResult;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/// Starts the commands of a session, and writes their results as replies.
///
/// @param options decide on the consistency of reads
record SessionCommands(ServiceOptions options) {

  /// A started command: its result, and how the result is written.
  record Started<T>(CompletableFuture<T> result, BiConsumer<Reply.Builder, T> writer) {}

  /// Starts a command. Its result may be there at once.
  ///
  /// @throws dengine.api.DEngineException if the command is invalid
  Started<?> start(AsyncClient ofCaller, Command command) {
    AsyncClient client = clientFor(ofCaller, command);
    return switch (command.getOperationCase()) {
      case PUT -> new Started<>(put(client, command.getPut()), Replies::revision);
      case DELETE ->
          new Started<>(
              client.delete(ProtoValues.bytes(command.getDelete().getKey())), Replies::revision);
      case COMPARE_AND_SWAP -> swap(client, command.getCompareAndSwap());
      case TRANSACTION ->
          new Started<>(
              client.commit(TransactionMessages.read(command.getTransaction())),
              TransactionMessages::write);
      case GET -> get(client, command.getGet());
      case GET_MANY -> getMany(client, command.getGetMany());
      case SCAN -> scan(client, command.getScan());
      case QUERY -> query(client, command.getQuery());
      case LEASE ->
          new Started<>(
              client.lease(LeaseMessages.read(command.getLease())),
              (reply, leases) -> reply.setLease(LeaseMessages.write(leases)));
      case COMPACT ->
          new Started<>(
              client.compact(ProtoValues.revision(command.getCompact().getRevision())),
              Replies::revision);
      case TIME_LEFT ->
          new Started<>(
              client.timeLeft(ProtoValues.bytes(command.getTimeLeft())),
              (reply, left) -> reply.setTimeLeftMs(left.orElse(Duration.ZERO).toMillis()));
      case MEMBERS -> new Started<>(client.members(), Replies::members);
      case LEADER -> new Started<>(client.leader(), Replies::leader);
      case OPERATION_NOT_SET ->
          throw new InvalidRequestException(
              "command.operation", "absent or unknown", "one this server's version knows");
    };
  }

  private static AsyncClient clientFor(AsyncClient ofCaller, Command command) {
    AsyncClient client = ofCaller;
    if (command.getMinRevision() != 0) {
      client = client.atLeast(ProtoValues.revision(command.getMinRevision()));
    }
    if (command.getNumber() != 0) {
      client =
          client.numbered(
              new WriteNumber(command.getSession(), command.getNumber(), command.getAnswered()));
    }
    boolean isRead =
        command.hasGet() || command.hasGetMany() || command.hasScan() || command.hasQuery();
    return command.getAnyNode() && isRead ? client.viaLeader() : client;
  }

  private static CompletableFuture<Long> put(AsyncClient client, Put put) {
    Bytes key = ProtoValues.bytes(put.getKey());
    Bytes value = ProtoValues.bytes(put.getValue());
    return put.getTtlMs() == 0
        ? client.put(key, value)
        : client.put(key, value, ProtoValues.ttlMillis(put.getTtlMs()));
  }

  private static Started<?> swap(AsyncClient client, CompareAndSwap swap) {
    Optional<Bytes> expected =
        swap.hasExpected() ? Optional.of(ProtoValues.bytes(swap.getExpected())) : Optional.empty();
    Bytes key = ProtoValues.bytes(swap.getKey());
    Bytes value = ProtoValues.bytes(swap.getValue());
    return new Started<>(
        swap.getTtlMs() == 0
            ? client.compareAndSwap(key, expected, value)
            : client.compareAndSwap(key, expected, value, ProtoValues.ttlMillis(swap.getTtlMs())),
        Replies::swap);
  }

  private Started<?> get(AsyncClient client, Get get) {
    return new Started<>(
        client.get(
            ProtoValues.bytes(get.getKey()), options.readPolicy(get.hasPolicy(), get.getPolicy())),
        Replies::get);
  }

  private Started<?> getMany(AsyncClient client, GetMany get) {
    if (get.getKeysCount() == 0) {
      throw new InvalidRequestException("keys", "none", "one or more");
    }
    return new Started<>(
        client.getMany(
            ProtoValues.keys(get.getKeysList()),
            options.readPolicy(get.hasPolicy(), get.getPolicy())),
        Replies::getMany);
  }

  private Started<?> scan(AsyncClient client, ScanKeys scan) {
    Optional<ByteString> from = scan.hasFrom() ? Optional.of(scan.getFrom()) : Optional.empty();
    return new Started<>(
        client.scan(
            ProtoValues.scan(
                scan.getPrefix(),
                from,
                scan.getLimit(),
                options.readPolicy(scan.hasPolicy(), scan.getPolicy()))),
        Replies::scan);
  }

  private Started<?> query(AsyncClient client, dengine.proto.v1.RangeQuery message) {
    RangeQuery query =
        RangeMessages.read(message)
            .policy(options.readPolicy(message.hasPolicy(), message.getPolicy()));
    return new Started<>(
        client.query(query), (reply, range) -> reply.setRange(RangeMessages.write(range)));
  }

  /// A record whose key the client knows.
  static Record.Builder withoutKey(KeyValue record) {
    return Record.newBuilder()
        .setValue(ProtoValues.byteString(record.value()))
        .setCreateRevision(record.createRevision())
        .setModRevision(record.modRevision())
        .setVersion(record.version());
  }

  /// Writes results as replies of the session stream.
  private static final class Replies {

    private Replies() {}

    static void revision(Reply.Builder reply, Long revision) {
      reply.setRevision(revision);
    }

    static void swap(Reply.Builder reply, Swap swap) {
      reply.setSwap(
          SwapResult.newBuilder().setSucceeded(swap.succeeded()).setRevision(swap.revision()));
    }

    static void get(Reply.Builder reply, Optional<KeyValue> found) {
      GetResult.Builder result = GetResult.newBuilder();
      found.ifPresent(record -> result.setRecord(withoutKey(record)));
      reply.setGet(result);
    }

    static void getMany(Reply.Builder reply, Values values) {
      GetManyResult.Builder result = GetManyResult.newBuilder().setRevision(values.revision());
      for (Optional<KeyValue> value : values.values()) {
        GetManyResult.Slot.Builder slot = GetManyResult.Slot.newBuilder();
        value.ifPresent(record -> slot.setRecord(withoutKey(record)));
        result.addSlots(slot);
      }
      reply.setGetMany(result);
    }

    static void scan(Reply.Builder reply, Page page) {
      ScanResult.Builder result = ScanResult.newBuilder().setRevision(page.revision());
      for (KeyValue record : page.entries()) {
        result.addRecords(withoutKey(record).setKey(ProtoValues.byteString(record.key())));
      }
      page.next().ifPresent(next -> result.setNext(ProtoValues.byteString(next)));
      reply.setScan(result);
    }

    static void members(Reply.Builder reply, List<Member> members) {
      MembersResult.Builder result = MembersResult.newBuilder();
      for (Member member : members) {
        result.addMembers(
            MembersResult.Member.newBuilder()
                .setId(member.id())
                .setAddress(member.address())
                .setRole(role(member.role()).getNumber()));
      }
      reply.setMembers(result);
    }

    private static NodeRole role(Member.Role role) {
      return switch (role) {
        case LEADER -> NodeRole.NODE_ROLE_LEADER;
        case FOLLOWER -> NodeRole.NODE_ROLE_FOLLOWER;
        case CANDIDATE -> NodeRole.NODE_ROLE_CANDIDATE;
        case LEARNER -> NodeRole.NODE_ROLE_LEARNER;
      };
    }

    static void leader(Reply.Builder reply, Optional<Leader> leader) {
      LeaderResult.Builder result = LeaderResult.newBuilder();
      leader.ifPresent(
          known -> result.setId(known.id()).setAddress(known.address()).setTerm(known.term()));
      reply.setLeader(result);
    }
  }
}
