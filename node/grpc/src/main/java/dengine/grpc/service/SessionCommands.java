package dengine.grpc.service;

import com.google.protobuf.ByteString;
import dengine.api.InvalidRequestException;
import dengine.api.KeyValue;
import dengine.api.Leader;
import dengine.api.LeaseStatus;
import dengine.api.Member;
import dengine.api.Page;
import dengine.api.RangeResult;
import dengine.api.Swap;
import dengine.api.Values;
import dengine.api.WriteNumber;
import dengine.grpc.call.ProtoValues;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.request.RequestPipeline;
import dengine.kv.request.Request;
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
import org.jspecify.annotations.Nullable;

/// Starts the commands of a session, and writes their results as replies.
///
/// @param options decide on the consistency of reads
/// @param service null if the node runs no service
record SessionCommands(ServiceOptions options, @Nullable ReplicatedServiceCalls service) {

  /// A started command: its result, and how the result is written.
  record Started<T>(CompletableFuture<T> result, BiConsumer<Reply.Builder, T> writer) {}

  /// Starts a command. Its result may be there at once.
  ///
  /// @throws dengine.api.DEngineException if the command is invalid
  Started<?> start(RequestPipeline ofCaller, Command command) {
    RequestPipeline pipeline = pipelineFor(ofCaller, command);
    return switch (command.getOperationCase()) {
      case PUT -> submit(pipeline, put(command.getPut()), Replies::revision);
      case DELETE ->
          submit(
              pipeline,
              new Request.Delete(ProtoValues.bytes(command.getDelete().getKey())),
              Replies::revision);
      case COMPARE_AND_SWAP -> submit(pipeline, swap(command.getCompareAndSwap()), Replies::swap);
      case TRANSACTION ->
          submit(
              pipeline,
              Request.of(TransactionMessages.read(command.getTransaction())),
              TransactionMessages::write);
      case GET -> submit(pipeline, get(command.getGet()), Replies::get);
      case GET_MANY -> submit(pipeline, getMany(command.getGetMany()), Replies::getMany);
      case SCAN -> submit(pipeline, scan(command.getScan()), Replies::scan);
      case QUERY -> submit(pipeline, query(command.getQuery()), Replies::range);
      case LEASE ->
          submit(
              pipeline, new Request.Lease(LeaseMessages.read(command.getLease())), Replies::leases);
      case COMPACT ->
          submit(
              pipeline,
              new Request.Compact(ProtoValues.revision(command.getCompact().getRevision())),
              Replies::revision);
      case TIME_LEFT ->
          submit(
              pipeline,
              new Request.TimeLeft(ProtoValues.bytes(command.getTimeLeft())),
              (reply, left) -> reply.setTimeLeftMs(left.orElse(Duration.ZERO).toMillis()));
      case EXPIRING_KEYS ->
          submit(
              pipeline,
              new Request.ExpiringKeys(RangeMessages.read(command.getExpiringKeys())),
              Replies::leases);
      case MEMBERS -> submit(pipeline, new Request.ListMembers(), Replies::members);
      case LEADER -> submit(pipeline, new Request.FindLeader(), Replies::leader);
      case SUBMIT, SERVICE_QUERY, FETCH_EVENTS -> callService(pipeline, command);
      case OPERATION_NOT_SET ->
          throw new InvalidRequestException(
              "command.operation", "absent or unknown", "one that this server's release supports");
    };
  }

  private Started<?> callService(RequestPipeline pipeline, Command command) {
    ReplicatedServiceCalls calls = service;
    if (calls == null) {
      throw new InvalidRequestException(
          "this node runs the key-value store, not a service; deploy the service on all nodes, or"
              + " call the store with a GrpcClient");
    }
    if (command.hasFetchEvents()) {
      return new Started<>(
          calls.events(pipeline, command.getFetchEvents()),
          (reply, page) -> reply.setEvents(calls.write(page)));
    }
    long millis = Integer.toUnsignedLong(command.getTimeoutMs());
    Duration asked = millis == 0 ? pipeline.deadline() : Duration.ofMillis(millis);
    return new Started<>(
        command.hasSubmit()
            ? calls.submit(pipeline, command.getSubmit())
            : calls.query(pipeline, command.getServiceQuery(), asked, command.getAnyNode()),
        (reply, response) -> reply.setService(ReplicatedServiceCalls.write(response)));
  }

  /// For the welcome; 0 if the node runs no service.
  long appliedIndex() {
    return service == null ? 0 : service.router().appliedIndex();
  }

  private static <T> Started<T> submit(
      RequestPipeline pipeline, Request<T> request, BiConsumer<Reply.Builder, T> writer) {
    return new Started<>(pipeline.submit(request), writer);
  }

  private static RequestPipeline pipelineFor(RequestPipeline ofCaller, Command command) {
    RequestPipeline pipeline = ofCaller;
    if (command.getMinRevision() != 0) {
      pipeline = pipeline.atLeast(ProtoValues.revision(command.getMinRevision()));
    }
    if (command.getNumber() != 0) {
      pipeline =
          pipeline.deduplicated(
              new WriteNumber(command.getSession(), command.getNumber(), command.getAnswered()));
    }
    return command.getAnyNode() && isRead(command) ? pipeline.viaLeader() : pipeline;
  }

  static boolean isRead(Command command) {
    return switch (command.getOperationCase()) {
      case GET, GET_MANY, SCAN, QUERY, SERVICE_QUERY, FETCH_EVENTS -> true;
      default -> false;
    };
  }

  private static Request.Put put(Put put) {
    return new Request.Put(
        ProtoValues.bytes(put.getKey()),
        put.getValue().asReadOnlyByteBuffer(),
        ProtoValues.expiry(put.getTtlMs()));
  }

  private static Request.CompareAndSwap swap(CompareAndSwap swap) {
    return new Request.CompareAndSwap(
        ProtoValues.bytes(swap.getKey()),
        swap.hasExpected() ? Optional.of(ProtoValues.bytes(swap.getExpected())) : Optional.empty(),
        swap.getValue().asReadOnlyByteBuffer(),
        ProtoValues.expiry(swap.getTtlMs()));
  }

  private Request.Get get(Get get) {
    return new Request.Get(
        ProtoValues.bytes(get.getKey()), options.readPolicy(get.hasPolicy(), get.getPolicy()));
  }

  private Request.GetMany getMany(GetMany get) {
    if (get.getKeysCount() == 0) {
      throw new InvalidRequestException("keys", "none", "one or more");
    }
    return new Request.GetMany(
        ProtoValues.keys(get.getKeysList()), options.readPolicy(get.hasPolicy(), get.getPolicy()));
  }

  private Request.ScanPage scan(ScanKeys scan) {
    Optional<ByteString> from = scan.hasFrom() ? Optional.of(scan.getFrom()) : Optional.empty();
    return new Request.ScanPage(
        ProtoValues.scan(
            scan.getPrefix(),
            from,
            scan.getLimit(),
            options.readPolicy(scan.hasPolicy(), scan.getPolicy())));
  }

  private Request.Query query(dengine.proto.v1.RangeQuery message) {
    return new Request.Query(
        RangeMessages.read(message)
            .policy(options.readPolicy(message.hasPolicy(), message.getPolicy())));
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

    static void range(Reply.Builder reply, RangeResult range) {
      reply.setRange(RangeMessages.write(range));
    }

    static void leases(Reply.Builder reply, List<LeaseStatus> leases) {
      reply.setLease(LeaseMessages.write(leases));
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
