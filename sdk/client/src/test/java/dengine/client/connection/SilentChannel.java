package dengine.client.connection;

import dengine.proto.v1.Command;
import dengine.proto.v1.SessionRequest;
import dengine.proto.v1.SessionResponse;
import dengine.proto.v1.Welcome;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// A channel without a server. It records the commands of a session and never responds to them.
final class SilentChannel extends ManagedChannel {

  final List<Command> commands = new ArrayList<>();
  private ClientCall.Listener<SessionResponse> listener;
  private volatile boolean shut;

  /// Accepts the session that the client has opened.
  void welcome(int nodeId) {
    Welcome.Builder welcome =
        Welcome.newBuilder()
            .setClusterId(7)
            .setNodeId(nodeId)
            .setMaxInFlight(100)
            .setMaxRequestBytes(1 << 20);
    listener.onMessage(SessionResponse.newBuilder().setWelcome(welcome).build());
  }

  @Override
  public ManagedChannel shutdownNow() {
    shut = true;
    return this;
  }

  @Override
  public ManagedChannel shutdown() {
    return shutdownNow();
  }

  @Override
  public boolean isShutdown() {
    return shut;
  }

  @Override
  public boolean isTerminated() {
    return shut;
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    if (!shut) {
      throw new AssertionError("waits for what was not shut");
    }
    return true;
  }

  @Override
  public String authority() {
    return "here";
  }

  @Override
  @SuppressWarnings("unchecked") // the client only opens sessions
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return (ClientCall<Q, R>) new Session();
  }

  private final class Session extends ClientCall<SessionRequest, SessionResponse> {

    @Override
    public void start(Listener<SessionResponse> responses, Metadata headers) {
      listener = responses;
    }

    @Override
    public void request(int messages) {}

    @Override
    public void cancel(String message, Throwable cause) {}

    @Override
    public void halfClose() {}

    @Override
    public void sendMessage(SessionRequest request) {
      commands.addAll(request.getCommandsList());
    }
  }
}
