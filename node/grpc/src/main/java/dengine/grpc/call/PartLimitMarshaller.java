package dengine.grpc.call;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/// Rejects a request with too many parts before it is parsed. A part takes two bytes on the wire
/// but far more as an object: two megabytes of empty commands would need a gigabyte.
///
/// @param delegate parses the message
/// @param type type of the message
/// @param aliases whether keys and values point into the message, which saves a copy. They must not
///     on a stream: a session counts each command on its own, so one small command that waits would
///     keep a large message in memory without being charged for it
public record PartLimitMarshaller<T>(Marshaller<T> delegate, Descriptor type, boolean aliases)
    implements Marshaller<T> {

  /// Nested messages and unknown fields that any request may have. It covers all commands that may
  /// be in flight in one session. A message below 64 KiB cannot have more, so it is not scanned.
  public static final int FREE_PARTS = 32 << 10;

  private static final int MIN_PART_BYTES = 2;

  /// Beyond [#FREE_PARTS], one more part is allowed for each this many bytes.
  private static final int BYTES_PER_PART = 16;

  /// Protobuf's own limit on nesting. etcd's transactions can contain each other.
  private static final int MAX_DEPTH = 100;

  /// Wraps a service so that its requests are checked.
  public static ServerServiceDefinition around(ServerServiceDefinition service) {
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName())
            .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
    var methods = service.getMethods().stream().map(PartLimitMarshaller::bounded).toList();
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder definition =
        ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(definition::addMethod);
    return definition.build();
  }

  private static <Q, R> ServerMethodDefinition<Q, R> bounded(ServerMethodDefinition<Q, R> method) {
    MethodDescriptor<Q, R> descriptor = method.getMethodDescriptor();
    if (descriptor.getRequestMarshaller() instanceof PrototypeMarshaller<Q> parser
        && parser.getMessagePrototype() instanceof Message prototype) {
      return ServerMethodDefinition.create(
          descriptor.toBuilder()
              .setRequestMarshaller(
                  new PartLimitMarshaller<>(
                      parser,
                      prototype.getDescriptorForType(),
                      descriptor.getType().clientSendsOneMessage()))
              .build(),
          method.getServerCallHandler());
    }
    throw new IllegalArgumentException("not a protobuf method: " + descriptor.getFullMethodName());
  }

  @Override
  public InputStream stream(T message) {
    return delegate.stream(message);
  }

  @Override
  public T parse(InputStream stream) {
    try {
      // The length was checked against the server's maximum before.
      byte[] message = Calls.readAll(stream);
      if (message.length > MIN_PART_BYTES * FREE_PARTS) {
        requireFewParts(message, type);
      }
      return parseInPlace(message);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// gRPC's parser would first copy the message into a buffer of its own.
  private T parseInPlace(byte[] message) {
    if (delegate instanceof PrototypeMarshaller<T> parser
        && parser.getMessagePrototype() instanceof Message prototype) {
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(message).newCodedInput();
      in.enableAliasing(aliases);
      try {
        Message parsed = prototype.getParserForType().parseFrom(in);
        in.checkLastTagWas(0);
        return parser.getMessageClass().cast(parsed);
      } catch (InvalidProtocolBufferException malformed) {
        // gRPC's parser reports it in the usual way.
      }
    }
    return delegate.parse(new WholeMessage(message));
  }

  private static final class WholeMessage extends ByteArrayInputStream implements KnownLength {
    WholeMessage(byte[] message) {
      super(message);
    }
  }

  /// Checks the number of parts of a message.
  ///
  /// @throws io.grpc.StatusRuntimeException if it has too many
  public static void requireFewParts(byte[] message, Descriptor type) {
    int maxParts = FREE_PARTS + message.length / BYTES_PER_PART;
    int parts;
    try {
      parts = parts(CodedInputStream.newInstance(message), type, maxParts, 0);
    } catch (IOException e) {
      return; // The parser fails at the same place, with a better message.
    }
    if (parts > maxParts) {
      throw Status.RESOURCE_EXHAUSTED
          .withDescription(
              "a request of %d bytes has more than %d parts: split it"
                  .formatted(message.length, maxParts))
          .asRuntimeException();
    }
  }

  /// Unknown fields cost most, as they are kept aside; keys and values cost little more than their
  /// bytes.
  private static boolean isUnknown(@Nullable FieldDescriptor field, int wire) {
    return field == null
        || (wire != field.getLiteType().getWireType()
            && !(field.isPackable() && wire == WireFormat.WIRETYPE_LENGTH_DELIMITED));
  }

  /// Counts parts, until there are more than `maxParts`.
  private static int parts(CodedInputStream in, Descriptor type, int maxParts, int depth)
      throws IOException {
    if (depth > MAX_DEPTH) {
      throw new IOException("too many levels of nesting");
    }
    int parts = 0;
    for (int tag = in.readTag(); tag != 0 && parts <= maxParts; tag = in.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      int wire = WireFormat.getTagWireType(tag);
      if (wire == WireFormat.WIRETYPE_START_GROUP) {
        return Integer.MAX_VALUE; // No client sends groups; they are not scanned.
      }
      boolean delimited = wire == WireFormat.WIRETYPE_LENGTH_DELIMITED;
      boolean inner =
          field != null && delimited && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
      if (inner || isUnknown(field, wire)) {
        parts++;
      }
      if (field != null && inner) {
        int limit = in.pushLimit(in.readRawVarint32());
        int inside = parts(in, field.getMessageType(), maxParts - parts, depth + 1);
        if (inside > maxParts - parts) {
          return Integer.MAX_VALUE;
        }
        parts += inside;
        in.popLimit(limit);
      } else {
        in.skipField(tag);
      }
    }
    return parts;
  }
}
