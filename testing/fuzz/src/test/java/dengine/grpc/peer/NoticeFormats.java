package dengine.grpc.peer;

import static dengine.fuzz.Format.text;
import static dengine.fuzz.Format.texts;

import dengine.engine.identity.Credentials;
import dengine.engine.identity.Rejection;
import dengine.fuzz.Format;
import dengine.raft.Message;
import dengine.raft.Position;
import java.util.List;

/// The notices in which a peer states its address and credentials, or why it rejects ours.
public final class NoticeFormats {

  private NoticeFormats() {}

  /// Returns the formats.
  public static List<Format> formats() {
    byte[] credentials = new Credentials(7, true, -5, 11, 3, "node-1:9081").encode();
    String rejection = CredentialsNotice.status(Rejection.values()[0]).getDescription();
    return List.of(
        new Format(
            'a',
            texts("node-1:9081", "[fe80::1%eth0]:1"),
            input -> AddressNotice.read(piece(input)) != null),
        new Format('c', List.of(credentials), input -> CredentialsNotice.read(piece(input)) != null)
            .declares(MalformedPacketException.class),
        new Format(
            'r',
            texts("FAILED_PRECONDITION " + rejection),
            input -> CredentialsNotice.rejectionIn(text(input)).isPresent()));
  }

  private static Message piece(byte[] content) {
    return new Message.Transfer.Piece(0, Position.ORIGIN, 0, 0, content);
  }
}
