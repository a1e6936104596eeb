package dengine.grpc.peer;

import static dengine.grpc.call.RequestHeaders.key;

import dengine.grpc.call.Calls;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// The headers with which every connection between peers begins: cluster, sender, addressee and
/// protocol version. Each end compares them with its own identity, so that a message meant for
/// another node or another cluster is rejected, not processed (rule L15; etcd #17081).
///
/// @param cluster the sender's cluster id
/// @param from the sender's node id
/// @param to the node id the sender expects at the other end
/// @param version the sender's protocol version in the low byte, and above it the tag of its
///     [MachineKind]. The store's tag is 0, so its handshake is that of earlier releases
record Handshake(long cluster, int from, int to, int version) {

  /// Its length as the first frame of a [FramedStream].
  static final int BYTES = Long.BYTES + 3 * Integer.BYTES;

  /// Passes messages through as bytes.
  private static final MethodDescriptor.Marshaller<byte[]> RAW_BYTES = new RawBytes();

  /// The call that carries packets from one node to another, and echoes back.
  static final MethodDescriptor<byte[], byte[]> LINK =
      MethodDescriptor.<byte[], byte[]>newBuilder()
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .setFullMethodName(MethodDescriptor.generateFullMethodName("dengine.v1.Peer", "Link"))
          .setRequestMarshaller(RAW_BYTES)
          .setResponseMarshaller(RAW_BYTES)
          .build();

  private static final Metadata.Key<String> CLUSTER = key("dengine-cluster");
  private static final Metadata.Key<String> FROM = key("dengine-from");
  private static final Metadata.Key<String> TO = key("dengine-to");
  private static final Metadata.Key<String> VERSION = key("dengine-protocol");

  /// The handshake that a node sends to a peer.
  static Handshake to(int peer, TransportOptions own) {
    int version = own.machine().tag() << Byte.SIZE | PeerCodec.VERSION;
    return new Handshake(own.clusterId(), own.nodeId(), peer, version);
  }

  byte[] encode() {
    return ByteBuffer.allocate(BYTES)
        .putLong(cluster)
        .putInt(from)
        .putInt(to)
        .putInt(version)
        .array();
  }

  static Handshake decode(byte[] frame) throws MalformedPacketException {
    if (frame.length != BYTES) {
      throw new MalformedPacketException("a handshake of " + frame.length + " bytes, not " + BYTES);
    }
    ByteBuffer in = ByteBuffer.wrap(frame);
    return new Handshake(in.getLong(), in.getInt(), in.getInt(), in.getInt());
  }

  /// The headers to send.
  Metadata headers() {
    Metadata headers = new Metadata();
    headers.put(CLUSTER, Long.toString(cluster));
    headers.put(FROM, Integer.toString(from));
    headers.put(TO, Integer.toString(to));
    headers.put(VERSION, Integer.toString(version));
    return headers;
  }

  /// Parses the headers; null if they are absent or not numbers.
  static @Nullable Handshake of(Metadata headers) {
    try {
      return new Handshake(
          Long.parseLong(text(headers, CLUSTER)),
          Integer.parseInt(text(headers, FROM)),
          Integer.parseInt(text(headers, TO)),
          Integer.parseInt(text(headers, VERSION)));
    } catch (NumberFormatException e) {
      return null;
    }
  }

  /// [Status#OK], or the reason why a node rejects this connection.
  Status check(long ownCluster, int ownId, MachineKind ownMachine) {
    int protocol = version & 0xff;
    if (protocol != PeerCodec.VERSION) {
      return rejected(
          "peer protocol version is "
              + protocol
              + ", node "
              + ownId
              + " speaks "
              + PeerCodec.VERSION);
    }
    if (cluster != ownCluster) {
      return rejected(
          "cluster id is " + cluster + ", node " + ownId + " belongs to cluster " + ownCluster);
    }
    if (to != ownId) {
      return rejected("meant for node " + to + ", this is node " + ownId);
    }
    if (from < 1 || from == ownId) {
      return rejected("sent by node " + from + ", which cannot be a peer of node " + ownId);
    }
    int tag = version >>> Byte.SIZE;
    if (tag != ownMachine.tag()) {
      return rejected(
          "node "
              + from
              + " runs "
              + (tag == 0 ? MachineKind.describe("") : "a different state machine")
              + ", but node "
              + ownId
              + " runs "
              + MachineKind.describe(ownMachine.name())
              + "; all members must run the same kind");
    }
    return Status.OK;
  }

  private static Status rejected(String why) {
    return Status.FAILED_PRECONDITION.withDescription("connection refused: " + why);
  }

  private static String text(Metadata headers, Metadata.Key<String> key) {
    String value = headers.get(key);
    return value == null ? "" : value;
  }

  private static final class RawBytes implements MethodDescriptor.Marshaller<byte[]> {

    @Override
    public InputStream stream(byte[] packet) {
      return new KnownBytes(packet);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try {
        // The length was checked against the server's and the channel's maximum before.
        return Calls.readAll(stream);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /// Reports its length and hands over all bytes at once, which spares gRPC copies.
  private static final class KnownBytes extends ByteArrayInputStream
      implements KnownLength, Drainable {
    KnownBytes(byte[] packet) {
      super(packet);
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      int drained = available();
      target.write(buf, pos, drained);
      pos += drained;
      return drained;
    }
  }
}
