package dengine.grpc.peer;

import dengine.engine.identity.Credentials;
import dengine.engine.identity.Rejection;
import dengine.raft.Message;
import dengine.raft.Position;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The first packet after the [Handshake], in which a node states its [Credentials], and the
/// response with which a peer rejects them. The node sends it again whenever they change.
///
/// Like an [AddressNotice], it has a form that earlier releases drop silently.
final class CredentialsNotice {

  private static final long MAGIC = 0x64656e6763726564L; // "dengcred"

  /// The code is part of the protocol. The text after it is for the log of the rejected node.
  private static final Pattern REJECTED =
      Pattern.compile("FAILED_PRECONDITION rejected \\(([a-z-]+)\\)");

  private CredentialsNotice() {}

  static Packet packet(Credentials own) {
    Message notice = new Message.Transfer.Piece(0, Position.ORIGIN, MAGIC, 0, own.encode());
    return PeerCodec.packet(List.of(notice), PeerCodec.size(notice), false);
  }

  static boolean isCarriedBy(Message message) {
    return message instanceof Message.Transfer.Piece chunk
        && chunk.fingerprint() == MAGIC
        && chunk.position().index() == 0;
  }

  /// The credentials in a message that carries a notice.
  static Credentials read(Message message) throws MalformedPacketException {
    return Credentials.decode(((Message.Transfer.Piece) message).bytes())
        .orElseThrow(() -> new MalformedPacketException("invalid credentials"));
  }

  /// The status that ends the connection of a rejected node.
  static Status status(Rejection why) {
    return Status.FAILED_PRECONDITION.withDescription(
        "rejected (" + why.code() + "): " + why.explanation());
  }

  /// The rejection with which a connection has ended, if any.
  ///
  /// @param reason in the form of [PeerLink#reason]
  static Optional<Rejection> rejectionIn(String reason) {
    Matcher rejected = REJECTED.matcher(reason);
    return rejected.lookingAt() ? Rejection.of(rejected.group(1)) : Optional.empty();
  }
}
