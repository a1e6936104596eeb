package dengine.engine.replica;

import static dengine.fuzz.Format.requireSame;

import dengine.engine.application.ApplicationCode;
import dengine.engine.application.ServiceRelease;
import dengine.engine.file.MetaRecords;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.Placement;
import dengine.fuzz.Format;
import dengine.fuzz.Scratch;
import dengine.raft.ClusterVersion;
import dengine.raft.Membership;
import dengine.raft.Message;
import dengine.raft.Position;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/// A peer's report, and the records of a replica's origin and of the members' schemas.
public final class ReplicaFormats {

  private static final Membership MEMBERS = Membership.of(1, 2);
  private static final int HEADER_BYTES = 9;
  private static final ServiceRelease RELEASE =
      ServiceRelease.of(Map.of("shop", Set.of(1, 2)), Set.of(ServiceRelease.Trait.EAGER), Set.of());
  private static final ApplicationCode APPLICATION =
      new ApplicationCode() {
        @Override
        public String schema() {
          return "own";
        }

        @Override
        public CommandCheck checkFor(String schema) {
          return _ -> schema;
        }
      };

  private ReplicaFormats() {}

  /// Returns the report. One that is accepted must survive a round trip and be usable.
  public static List<Format> report() {
    var seed = (Message.Transfer.Piece) sample().toMessage();
    Format.Decoder decoder =
        input ->
            PeerReport.of(
                    new Message.Transfer.Piece(0, Position.ORIGIN, seed.fingerprint(), 0, input))
                .filter(ReplicaFormats::check)
                .isPresent();
    return List.of(new Format('r', List.of(seed.bytes()), decoder));
  }

  private static PeerReport sample() {
    return new PeerReport(
        "0.7.0",
        new ClusterVersion(3, 1000),
        true,
        Health.AGREES,
        false,
        false,
        9,
        1,
        2,
        3,
        4,
        new PeerReport.Acknowledged(4, 7, 9),
        false,
        List.of(new Checkpoint(8, 1), new Checkpoint(9, 3)),
        List.of(new Checkpoint(8, 1)),
        9,
        new PeerReport.Candidacy(new Placement(2, "east"), false, true),
        LogTerms.NONE.with(new Position(3, 1)).with(new Position(9, 4)),
        SnapshotTurn.WAITING,
        1000,
        new PeerReport.Application(false, 5, 6, "theirs"),
        new PeerReport.ClockCheck(3, 4),
        Optional.of(new ReleaseReport(RELEASE.hash(), 7, 5, Optional.of(RELEASE))));
  }

  private static boolean check(PeerReport report) {
    var _ = report.committed().fork(sample().committed());
    var _ =
        new MemberSchemas(APPLICATION, new OneRecord().storage.meta()).reported(2, report, MEMBERS);
    var _ = report.services().flatMap(ReleaseReport::release).map(RELEASE::addsTo);
    return requireSame(report, () -> PeerReport.of(report.toMessage()).orElseThrow());
  }

  /// Returns the two records. Their readers ignore a corrupt one.
  public static List<Format> records() {
    Scratch.silence(OriginStore.class);
    OneRecord origin = new OneRecord();
    new OriginStore(1, origin.storage).update(StateOrigin.Stored.copy(2, 9));
    OneRecord members = new OneRecord();
    MemberSchemas schemas = new MemberSchemas(APPLICATION, members.storage.meta());
    var _ = schemas.reported(2, sample(), MEMBERS);
    schemas.store().accept(members.storage.meta());
    UnaryOperator<byte[]> seal = record -> sealed(OneRecord.INCARNATION, record);
    return List.of(
        new Format('o', List.of(origin.bytes), ReplicaFormats::origin).sealedBy(seal),
        new Format('m', List.of(members.bytes), ReplicaFormats::schemas)
            .sealedBy(seal)
            .allocates(64 << 10, 60));
  }

  private static boolean origin(byte[] input) {
    return new OriginStore(1, new OneRecord(input).storage).effective().sender() > 0;
  }

  private static boolean schemas(byte[] input) {
    MetaStore storage = new OneRecord(input).storage.meta();
    MemberSchemas schemas = new MemberSchemas(APPLICATION, storage);
    schemas.store().accept(storage);
    return schemas.obstacleTo(new byte[0], MEMBERS) != null;
  }

  /// Gives a record of [MetaRecords] a valid header and checksum.
  public static byte[] sealed(long incarnation, byte[] record) {
    int length = record.length - HEADER_BYTES - Integer.BYTES;
    return length < 0
        ? record
        : MetaRecords.encode(incarnation, length, out -> out.put(record, HEADER_BYTES, length));
  }
}
