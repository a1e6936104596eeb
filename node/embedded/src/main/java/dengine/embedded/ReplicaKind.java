package dengine.embedded;

import dengine.engine.Configuration;
import dengine.engine.replica.SupportedVersions;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageEngine;
import dengine.kv.Limits;
import dengine.kv.VersionHistory;
import dengine.kv.watch.WatchLimits;
import dengine.machine.session.DeduplicatingMachine;
import dengine.machine.session.MachineName;
import dengine.machine.session.Packer;
import dengine.machine.session.Submitter;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Sets up the state machine and the sessions of a [Replica] during startup.
final class ReplicaKind<M, C, R extends @Nullable Object>
    implements NodeSetup.Kind<Replica<M, C, R>> {
  private final NodeSetup setup;
  private final MachineAccess<M, C> access;
  private final Submitter submitter;

  ReplicaKind(NodeSetup setup, MachineAccess<M, C> access) {
    this.setup = setup;
    this.access = access;
    // Not from the builder's random source: with a fixed seed, a restart would reuse the session.
    long session = ByteBuffer.wrap(setup.execution.newSecret(Long.BYTES)).getLong();
    this.submitter = new Submitter(access.name(), session, setup.execution);
  }

  @Override
  public String prepare() {
    setup.checkSettings(false);
    EngineConfig config = setup.config;
    Limits limits = config.limits();
    rejectChanged("limits.maxKeyBytes", limits.maxKeyBytes(), Limits.DEFAULT.maxKeyBytes());
    if (limits.maxValueBytes() != limits.maxRequestBytes()) {
      rejectChanged("limits.maxValueBytes", limits.maxValueBytes(), Limits.DEFAULT.maxValueBytes());
    }
    rejectChanged("limits.maxOperations", limits.maxOperations(), Limits.DEFAULT.maxOperations());
    rejectChanged(
        "limits.maxKeysPerRead", limits.maxKeysPerRead(), Limits.DEFAULT.maxKeysPerRead());
    rejectChanged("limits.maxDataBytes", limits.maxDataBytes(), Limits.DEFAULT.maxDataBytes());
    rejectChanged("allowClientOverride", config.allowClientOverride(), true);
    rejectChanged("watch", config.watch(), WatchLimits.DEFAULT);
    rejectChanged("history", config.history(), VersionHistory.Bounds.DEFAULT);
    return MachineName.requireValid(access.name());
  }

  private static void rejectChanged(String setting, Object value, Object standard) {
    if (!value.equals(standard)) {
      throw new IllegalArgumentException(
          "%s = %s applies only to the key-value store; for a Replica, leave it at its default, %s"
              .formatted(setting, value, standard));
    }
  }

  @Override
  public boolean mayHaveWritten(byte[] command) {
    return !(access instanceof MachineAccess.Simple<?, ?> simple)
        || simple.machine().canDecode(command);
  }

  @Override
  public StateMachine open(StorageEngine storage) {
    var machine =
        new DeduplicatingMachine(
            access.name(), access.machine(), DeduplicatingMachine.MAX_SESSIONS, submitter);
    machine.recoverSessions(storage);
    if (access instanceof MachineAccess.Simple<?, ?> simple) {
      simple.machine().recordIn(storage, setup.clock);
    }
    return machine;
  }

  @Override
  public Replica<M, C, R> attach(NodeHost host) {
    submitter.attach(host.node());
    // A machine that is told the index of each command may rely on a different one for each.
    boolean ignoresIndexes =
        access instanceof MachineAccess.Simple && !access.machine().usesClusterTime();
    BooleanSupplier mayPack = () -> ignoresIndexes && readsPacks(host.node().committedMembership());
    var packer = new Packer(submitter::submit, setup.execution::execute, setup.clock, mayPack);
    return new Replica<>(host, access, submitter, packer);
  }

  private static boolean readsPacks(Configuration committed) {
    return committed.membership().version().engine() >= SupportedVersions.PACKED_COMMANDS;
  }

  @Override
  public void release() {
    access.machine().close();
  }
}
