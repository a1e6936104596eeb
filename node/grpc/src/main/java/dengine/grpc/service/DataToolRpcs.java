package dengine.grpc.service;

import com.google.protobuf.Message;
import dengine.api.InvalidRequestException;
import dengine.api.spi.AsyncCalls;
import dengine.grpc.auth.AuditedCall;
import dengine.grpc.auth.CallerInterceptor;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.call.UnaryResponder;
import dengine.grpc.call.WireError;
import dengine.grpc.peer.GrpcTransport;
import dengine.kv.access.CallerAware;
import dengine.proto.v1.ChangeRowsRequest;
import dengine.proto.v1.ChangeRowsResponse;
import dengine.proto.v1.DataToolsGrpc;
import dengine.proto.v1.DropRequest;
import dengine.proto.v1.DropResponse;
import dengine.proto.v1.PauseRequest;
import dengine.proto.v1.PauseResponse;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The service `dengine.v1.DataTools`. Its interceptor admits only administrators, and audits each
/// call.
public final class DataToolRpcs {
  private final DataEditor editor;
  private final boolean areOn;
  private final ServiceOptions options;
  private final UnaryResponder responder;

  private DataToolRpcs(
      DataEditor editor, boolean areOn, MemberServices.Port port, ServiceOptions options) {
    this.editor = editor;
    this.areOn = areOn;
    this.options = options;
    this.responder = new UnaryResponder(port.network(), port.memory());
  }

  /// Serves it on a node's port.
  ///
  /// @param areOn false to reject all calls except `resume`, which every restored service needs
  public static void serve(
      GrpcTransport transport,
      DataEditor editor,
      boolean areOn,
      @Nullable CallerAware users,
      ServiceOptions options) {
    var rpcs = new DataToolRpcs(editor, areOn, MemberServices.portOf(transport), options);
    var service = AuditedCall.around(DataToolsGrpc.bindService(rpcs.new Methods()));
    transport
        .server()
        .register(new CallerInterceptor(users, transport.trust()).guard(service), false);
  }

  private final class Methods implements DataToolsGrpc.AsyncService {
    @Override
    public void changeRows(ChangeRowsRequest request, StreamObserver<ChangeRowsResponse> caller) {
      respond(caller, deadline -> enabled().change(request, deadline));
    }

    @Override
    public void pause(PauseRequest request, StreamObserver<PauseResponse> caller) {
      respond(caller, deadline -> enabled().setPaused(request.getService(), true, deadline));
    }

    @Override
    public void resume(PauseRequest request, StreamObserver<PauseResponse> caller) {
      respond(caller, deadline -> editor.setPaused(request.getService(), false, deadline));
    }

    @Override
    public void drop(DropRequest request, StreamObserver<DropResponse> caller) {
      respond(caller, deadline -> enabled().drop(request, deadline));
    }
  }

  private <T extends Message> void respond(
      StreamObserver<T> caller, Function<Duration, CompletableFuture<T>> call) {
    Deadline asked = Context.current().getDeadline();
    Duration deadline =
        asked == null
            ? options.defaultDeadline()
            : options.capped(Duration.ofNanos(asked.timeRemaining(TimeUnit.NANOSECONDS)));
    responder.respond(
        caller,
        () -> AsyncCalls.start(() -> call.apply(deadline)),
        response -> response,
        failure -> caller.onError(WireError.of(failure).asDetailedStatus()));
  }

  private DataEditor enabled() {
    if (!areOn) {
      throw new InvalidRequestException(
          "the tools that change data are off on this node; set monitoring.data_tools = true");
    }
    return editor;
  }
}
