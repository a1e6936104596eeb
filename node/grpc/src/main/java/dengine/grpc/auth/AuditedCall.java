package dengine.grpc.auth;

import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import dengine.grpc.call.RemoteAddressInterceptor;
import dengine.kv.access.Caller;
import dengine.proto.v1.ChangeMembersRequest;
import dengine.proto.v1.ChangeRowsRequest;
import dengine.proto.v1.ChangeRowsResponse;
import dengine.proto.v1.ChangeUsersRequest;
import dengine.proto.v1.DataToolsGrpc;
import dengine.proto.v1.DrainRequest;
import dengine.proto.v1.DropRequest;
import dengine.proto.v1.EraseFilesRequest;
import dengine.proto.v1.ExportRowsRequest;
import dengine.proto.v1.InterveneRequest;
import dengine.proto.v1.PauseRequest;
import dengine.proto.v1.PurgeRequest;
import dengine.proto.v1.ReadChangesRequest;
import dengine.proto.v1.RowChange;
import dengine.proto.v1.SignInRequest;
import dengine.proto.v1.TransferLeadershipRequest;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A call that is written to the audit log when it ends. Key-value calls are instead audited key by
/// key, where they are served.
public final class AuditedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {

  private static final Context.Key<AuditedCall<?, ?>> CURRENT = Context.key("dengine-audited-call");

  private static final int LONGEST_NAME = 64;
  private static final int LONGEST_SUBJECT = 2048;

  private final Caller caller;
  private final RecentReads mirrors;
  private volatile boolean continuesMirror;
  private volatile String subject = "-";
  private volatile String result = "ok";

  AuditedCall(ServerCall<Q, R> call, Caller caller, RecentReads mirrors) {
    super(call);
    this.caller = caller;
    this.mirrors = mirrors;
  }

  /// The context in which this call is handled.
  Context context() {
    return Context.current().withValue(CURRENT, this);
  }

  /// Wraps a service so that the lines say what is asked of it. This has to be where requests are
  /// parsed, behind everything that rejects calls.
  public static ServerServiceDefinition around(ServerServiceDefinition service) {
    return ServerInterceptors.intercept(
        service,
        new ServerInterceptor() {
          @Override
          public <T, U> ServerCall.Listener<T> interceptCall(
              ServerCall<T, U> call, Metadata headers, ServerCallHandler<T, U> next) {
            AuditedCall<?, ?> audited = CURRENT.get();
            return audited == null
                ? next.startCall(call, headers)
                : audited.looking(next.startCall(audited.noting(call), headers));
          }
        });
  }

  /// A refused change of rows ends with the status OK, so only its response shows the result.
  private <T, U> ServerCall<T, U> noting(ServerCall<T, U> parsed) {
    if (!DataToolsGrpc.SERVICE_NAME.equals(getMethodDescriptor().getServiceName())) {
      return parsed;
    }
    return new SimpleForwardingServerCall<>(parsed) {
      @Override
      public void sendMessage(U response) {
        if (response instanceof ChangeRowsResponse change && change.hasFault()) {
          result = change.getFault().getKind().name();
        }
        super.sendMessage(response);
      }
    };
  }

  private <T> ServerCall.Listener<T> looking(ServerCall.Listener<T> service) {
    return new SimpleForwardingServerCallListener<>(service) {
      @Override
      public void onMessage(T request) {
        subject = subject(request);
        continuesMirror = request instanceof ReadChangesRequest it && !it.getPosition().isEmpty();
        if (request instanceof PurgeRequest || request instanceof EraseFilesRequest) {
          write("started"); // the node may crash, or the caller may leave, before such a call ends
        }
        super.onMessage(request);
      }
    };
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (!status.isOk()) {
      write(status.getCode().name());
    } else if (!continuesMirror || mirrors.isNew(caller, origin(), subject, System.nanoTime())) {
      write(result);
    }
    super.close(status, trailers);
  }

  private String origin() {
    return RemoteAddressInterceptor.host(getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }

  private void write(String outcome) {
    AuditLog.write(caller, origin(), getMethodDescriptor().getFullMethodName(), subject, outcome);
  }

  /// Whom or what the request is about, without passwords. Other requests may hold values.
  static String subject(Object request) {
    return switch (request) {
      // Anyone may send one, of any length.
      case SignInRequest login ->
          AuditLog.quoted(
              login.getUser().substring(0, Math.min(LONGEST_NAME, login.getUser().length())));
      case ChangeUsersRequest change -> text(withoutPassword(change));
      case ChangeMembersRequest change -> text(change);
      case TransferLeadershipRequest transfer -> text(transfer);
      case ExportRowsRequest export -> text(export.toBuilder().clearPart());
      case ReadChangesRequest mirror -> text(mirror.toBuilder().clearPosition());
      case DrainRequest drain -> text(drain);
      case InterveneRequest intervention -> text(intervention);
      case PauseRequest pause -> text(pause);
      case DropRequest drop -> text(drop);
      case ChangeRowsRequest change -> withoutValues(change);
      default -> "-";
    };
  }

  /// Names a single row, and counts those of an import.
  private static String withoutValues(ChangeRowsRequest request) {
    List<RowChange> changes = request.getChangesList();
    long puts = changes.stream().filter(RowChange::hasValue).count();
    String subject =
        "%sservice: %s puts: %d deletes: %d tables: %s%s"
            .formatted(
                request.getDryRun() ? "dry_run: true " : "",
                request.getService(),
                puts,
                changes.size() - puts,
                changes.stream().map(RowChange::getTable).distinct().toList(),
                changes.size() == 1 ? " key: " + changes.getFirst().getKey() : "");
    return AuditLog.quoted(subject.substring(0, Math.min(LONGEST_SUBJECT, subject.length())));
  }

  private static ChangeUsersRequest withoutPassword(ChangeUsersRequest change) {
    ChangeUsersRequest.Builder shown = change.toBuilder();
    if (change.hasAddUser()) {
      shown.getAddUserBuilder().clearPassword();
    } else if (change.hasSetPassword()) {
      shown.getSetPasswordBuilder().clearPassword();
    }
    return shown.build();
  }

  private static String text(MessageOrBuilder message) {
    // No method prints a single line in both protobuf 3 and 4, except a deprecated one.
    Stream<String> lines = TextFormat.printer().printToString(message).lines();
    return AuditLog.quoted(lines.map(String::strip).collect(Collectors.joining(" ")));
  }
}
