package dengine.etcd;

import dengine.api.Admin;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClusterMember;
import dengine.api.MembershipChangeRefusedException;
import dengine.api.NewMember;
import dengine.grpc.admin.AdminCalls;
import dengine.proto.etcd.ClusterGrpc;
import dengine.proto.etcd.Member;
import dengine.proto.etcd.MemberAddRequest;
import dengine.proto.etcd.MemberAddResponse;
import dengine.proto.etcd.MemberListRequest;
import dengine.proto.etcd.MemberListResponse;
import dengine.proto.etcd.MemberPromoteRequest;
import dengine.proto.etcd.MemberPromoteResponse;
import dengine.proto.etcd.MemberRemoveRequest;
import dengine.proto.etcd.MemberRemoveResponse;
import dengine.proto.etcd.MemberUpdateRequest;
import dengine.proto.etcd.MemberUpdateResponse;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.stub.StreamObserver;
import java.net.URI;
import java.util.List;

/// The members of the cluster, as etcd's clients see them.
final class ClusterService extends ClusterGrpc.ClusterImplBase {

  private static final Context.Key<String> SCHEME = Context.keyWithDefault("scheme", "http://");

  private final EtcdContext context;
  private final OperatorCalls calls;
  private final Client engine;
  private final String address;
  private final boolean onePort;

  /// @param address at which this node listens
  /// @param onePort whether members serve clients where they serve each other. If not, where the
  ///     others serve clients is unknown
  ClusterService(
      EtcdContext context, AdminCalls calls, Client engine, String address, boolean onePort) {
    this.context = context;
    this.calls = new OperatorCalls(calls);
    this.engine = engine;
    this.address = address;
    this.onePort = onePort;
  }

  /// The service, which gives `https` URLs to those who ask by TLS: clients go on with these.
  BindableService withSchemes() {
    ServerInterceptor schemes =
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            return call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null
                ? next.startCall(call, headers)
                : Contexts.interceptCall(
                    Context.current().withValue(SCHEME, "https://"), call, headers, next);
          }
        };
    return () -> ServerInterceptors.intercept(this, schemes);
  }

  private List<Member> members(Admin admin, String scheme) {
    return admin.members().stream().map(member -> member(member, scheme)).toList();
  }

  private Member member(ClusterMember member, String scheme) {
    Member.Builder message =
        Member.newBuilder()
            .setID(member.id())
            .setName("node-" + member.id())
            .setIsLearner(member.standing() == ClusterMember.Standing.LEARNER);
    if (!member.address().isEmpty()) {
      message.addPeerURLs(scheme + member.address());
    }
    if (onePort && !member.address().isEmpty()) {
      message.addClientURLs(scheme + member.address());
    } else if (member.id() == context.node().id()) {
      message.addClientURLs(scheme + address);
    }
    return message.build();
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> caller) {
    String scheme = SCHEME.get();
    calls.read(
        caller,
        admin -> {
          if (request.getLinearizable()) {
            var _ = engine.get(Bytes.of((byte) 0)); // waits for all that is committed
          }
          return members(admin, scheme);
        },
        members ->
            MemberListResponse.newBuilder()
                .setHeader(context.header())
                .addAllMembers(members)
                .build());
  }

  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> caller) {
    String scheme = SCHEME.get();
    calls.change(
        caller,
        admin -> {
          String address = unused(admin, 0, address(request.getPeerURLsList()));
          int id = 1 + admin.members().stream().mapToInt(ClusterMember::id).max().orElse(0);
          var _ =
              admin.add(
                  request.getIsLearner()
                      ? NewMember.readOnly(id, address)
                      : NewMember.voter(id, address));
          List<Member> members = members(admin, scheme);
          Member added =
              members.stream().filter(member -> member.getID() == id).findFirst().orElseThrow();
          return MemberAddResponse.newBuilder()
              .setHeader(context.header())
              .setMember(added)
              .addAllMembers(members)
              .build();
        },
        done -> done);
  }

  private static String address(List<String> urls) {
    try {
      URI url = URI.create(urls.getFirst());
      if (url.getHost() != null
          && url.getPort() > 0
          && url.getPath().isEmpty()
          && List.of("http", "https").contains(url.getScheme())) {
        return url.getHost() + ":" + url.getPort();
      }
    } catch (RuntimeException invalid) {
      // Reported below.
    }
    throw EtcdErrors.badUrls();
  }

  private static String unused(Admin admin, int id, String address) {
    if (admin.members().stream().anyMatch(one -> one.id() != id && one.address().equals(address))) {
      throw EtcdErrors.precondition("Peer URLs already exists");
    }
    return address;
  }

  private static void promote(Admin admin, int id) {
    if (admin.members().stream()
        .anyMatch(one -> one.id() == id && one.standing() != ClusterMember.Standing.LEARNER)) {
      throw EtcdErrors.precondition("can only promote a learner member");
    }
    try {
      var _ = admin.promote(List.of(id));
    } catch (MembershipChangeRefusedException notYet) {
      // Clients try again when they read this.
      throw EtcdErrors.precondition(
          "can only promote a learner member which is in sync with leader");
    }
  }

  private static int existing(Admin admin, long id) {
    return admin.members().stream()
        .filter(member -> member.id() == id)
        .findFirst()
        .orElseThrow(EtcdErrors::memberNotFound)
        .id();
  }

  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> caller) {
    String scheme = SCHEME.get();
    calls.change(
        caller,
        admin -> {
          var _ = admin.remove(List.of(existing(admin, request.getID())));
          return members(admin, scheme);
        },
        members ->
            MemberRemoveResponse.newBuilder()
                .setHeader(context.header())
                .addAllMembers(members)
                .build());
  }

  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> caller) {
    String scheme = SCHEME.get();
    calls.change(
        caller,
        admin -> {
          int id = existing(admin, request.getID());
          var _ = admin.readdress(id, unused(admin, id, address(request.getPeerURLsList())));
          return members(admin, scheme);
        },
        members ->
            MemberUpdateResponse.newBuilder()
                .setHeader(context.header())
                .addAllMembers(members)
                .build());
  }

  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> caller) {
    String scheme = SCHEME.get();
    calls.change(
        caller,
        admin -> {
          promote(admin, existing(admin, request.getID()));
          return members(admin, scheme);
        },
        members ->
            MemberPromoteResponse.newBuilder()
                .setHeader(context.header())
                .addAllMembers(members)
                .build());
  }
}
