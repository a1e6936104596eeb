package dengine.fuzz;

import dengine.engine.identity.CredentialsTarget;
import dengine.engine.replica.CommitRecordTarget;
import dengine.grpc.peer.FrameTarget;
import dengine.grpc.peer.HandshakeTarget;
import dengine.grpc.peer.PacketTarget;
import dengine.grpc.service.RequestTarget;
import dengine.grpc.service.SessionTarget;
import dengine.json.JsonTarget;
import dengine.kv.CommandTarget;
import dengine.kv.StateTarget;
import dengine.kv.access.RulesTarget;
import dengine.machine.service.ServiceTarget;
import dengine.machine.session.ReplicaHeaderTarget;
import dengine.server.config.ConfigTarget;
import dengine.storage.IdentityTarget;
import dengine.storage.LogFileTarget;
import dengine.storage.LogRecordTarget;
import dengine.storage.ManifestTarget;
import dengine.storage.PartsTransferTarget;
import dengine.storage.SegmentHeaderTarget;
import dengine.storage.SnapshotTarget;
import dengine.storage.VoteTarget;
import dengine.tables.TablesTarget;
import java.util.List;

/// The list of all fuzz targets.
final class Targets {

  static final List<Target> ALL =
      List.of(
          new SegmentHeaderTarget(),
          new LogFileTarget(),
          new LogRecordTarget(),
          new VoteTarget(),
          new IdentityTarget(),
          new CommitRecordTarget(),
          new SnapshotTarget(),
          new ManifestTarget(),
          new PartsTransferTarget(),
          new CommandTarget(),
          new RulesTarget(),
          new StateTarget(),
          new ReplicaHeaderTarget(),
          new ServiceTarget(),
          new TablesTarget(),
          new JsonTarget(),
          new PacketTarget(),
          new HandshakeTarget(),
          new CredentialsTarget(),
          new FrameTarget(),
          new SessionTarget(),
          new RequestTarget(),
          new ConfigTarget());

  private Targets() {}

  static Target named(String name) {
    return ALL.stream()
        .filter(target -> target.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no target is called " + name));
  }
}
