package dengine.etcd.json;

import static dengine.grpc.call.RequestHeaders.TOKEN;

import com.google.gson.JsonParseException;
import com.google.gson.JsonStreamParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dengine.etcd.call.EtcdErrors;
import dengine.etcd.json.JsonRoutes.Route;
import dengine.grpc.call.RequestHeaders;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Converts an HTTP request to the headers and messages of a gRPC call.
final class JsonRequests {

  /// The maximum number of JSON values of a request. Each is two bytes of text and a hundred as an
  /// object, and they are parsed before it is known who asks.
  private static final int MAX_VALUES = 32 << 10;

  private static final JsonFormat.Parser PARSER = JsonFormat.parser().ignoringUnknownFields();

  private JsonRequests() {}

  static Metadata headers(FullHttpRequest request) {
    Metadata headers = new Metadata();
    String token = request.headers().get(HttpHeaderNames.AUTHORIZATION);
    if (token != null) {
      headers.put(TOKEN, RequestHeaders.bearerToken(token).orElse(token));
    }
    for (Metadata.Key<String> key : List.of(TOKEN, RequestHeaders.REQUIRE_LEADER)) {
      String value = request.headers().get("grpc-metadata-" + key.name());
      if (value != null) {
        headers.put(key, value);
      }
    }
    return headers;
  }

  /// The deadline in the `Grpc-Timeout` header, which etcd's gateway also honors; null if none.
  static @Nullable Deadline deadline(FullHttpRequest request) {
    String timeout = request.headers().get("grpc-timeout");
    if (timeout == null) {
      return null;
    }
    long nanos = RequestHeaders.timeoutNanos(timeout);
    if (nanos < 0) {
      throw EtcdErrors.error(Status.INVALID_ARGUMENT, "invalid grpc-timeout: " + timeout);
    }
    return nanos == 0 ? null : Deadline.after(nanos, TimeUnit.NANOSECONDS);
  }

  /// The messages in the body: one, or for a stream any number behind each other.
  ///
  /// @throws io.grpc.StatusRuntimeException if the request is rejected
  static List<Message> messages(FullHttpRequest request, Route route) {
    // Any page may have a browser post to this machine, even with the certificate of its user.
    if (request.headers().contains("sec-fetch-site", "cross-site", true)) {
      throw EtcdErrors.permissionDenied();
    }
    String text = request.content().toString(StandardCharsets.UTF_8);
    if (text.isBlank()) {
      return List.of(route.request());
    }
    if (text.chars().filter(sign -> ",;[{".indexOf(sign) >= 0).count() > MAX_VALUES) {
      throw EtcdErrors.tooLarge();
    }
    try {
      if (route.method().getMethodDescriptor().getType().clientSendsOneMessage()) {
        return List.of(parse(text, route));
      }
      List<Message> messages = new ArrayList<>();
      for (JsonStreamParser values = new JsonStreamParser(text); values.hasNext(); ) {
        messages.add(parse(values.next().toString(), route));
      }
      return messages;
    } catch (InvalidProtocolBufferException | JsonParseException invalid) {
      throw EtcdErrors.error(Status.INVALID_ARGUMENT, "invalid JSON: " + invalid.getMessage());
    }
  }

  private static Message parse(String json, Route route) throws InvalidProtocolBufferException {
    Message.Builder builder = route.request().newBuilderForType();
    PARSER.merge(json, builder);
    return builder.build();
  }
}
