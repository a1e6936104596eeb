package dengine.grpc.call;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.BiFunction;

/// Helpers for server calls, shared by the services and interceptors of every protocol.
public final class Calls {

  private Calls() {}

  /// Closes a call before its service sees it. The returned listener ignores the request.
  public static <Q> ServerCall.Listener<Q> reject(ServerCall<Q, ?> call, Status status) {
    call.close(status, new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /// Sends the only response of a call and completes it.
  public static <R> void respond(StreamObserver<R> caller, R response) {
    caller.onNext(response);
    caller.onCompleted();
  }

  /// The observer that gRPC passed to a service method, with its flow control and handlers.
  public static <R> ServerCallStreamObserver<R> serverSide(StreamObserver<R> caller) {
    return (ServerCallStreamObserver<R>) caller;
  }

  /// Makes a value, taken from each call and its headers, available to the service under a key.
  public static <T> ServerInterceptor withValue(
      Context.Key<T> key, BiFunction<ServerCall<?, ?>, Metadata, T> value) {
    return new ServerInterceptor() {
      @Override
      public <Q, R> ServerCall.Listener<Q> interceptCall(
          ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        Context known = Context.current().withValue(key, value.apply(call, headers));
        return Contexts.interceptCall(known, call, headers, next);
      }
    };
  }

  /// Reads an encoded message, without an extra copy if its length is known.
  public static byte[] readAll(InputStream stream) throws IOException {
    if (!(stream instanceof KnownLength)) {
      return stream.readAllBytes();
    }
    byte[] message = new byte[stream.available()];
    new DataInputStream(stream).readFully(message);
    return message;
  }

  /// The addresses and the TLS session of a connection, which identify the caller.
  public static Attributes attributes(Channel connection) {
    Attributes.Builder known =
        Attributes.newBuilder()
            .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, connection.remoteAddress())
            .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, connection.localAddress());
    SslHandler tls = connection.pipeline().get(SslHandler.class);
    if (tls != null) {
      known.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, tls.engine().getSession());
    }
    return known.build();
  }
}
