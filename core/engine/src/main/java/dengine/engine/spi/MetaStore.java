package dengine.engine.spi;

import dengine.raft.ClusterVersion;
import dengine.raft.Membership;
import java.util.Optional;

/// The identity of a data directory: its cluster, its node, and the initial members. Written before
/// the first entry. Term and vote are not here but in the log, see [LogStore#append].
///
/// It also keeps the small records with which the engine's safeguards survive a restart. The engine
/// stores all of this in the data directory, also beside an application's own log.
public interface MetaStore {

  /// A node is identified by its cluster and its id, never by its address.
  ///
  /// @param clusterId the cluster's id, not 0
  /// @param nodeId the node's number, at least 1
  record Identity(long clusterId, int nodeId) {
    /// Throws [IllegalArgumentException] if `clusterId` is 0 or `nodeId` is less than 1.
    public Identity {
      if (clusterId == 0 || nodeId < 1) {
        throw new IllegalArgumentException("identity cluster=" + clusterId + " node=" + nodeId);
      }
    }

    @Override
    public String toString() {
      return "node " + nodeId + " of cluster " + Long.toHexString(clusterId);
    }
  }

  /// Records that this node's data was found to be wrong. It is stored so that a restart does not
  /// put the node back into service.
  ///
  /// @param index the state and snapshots up to this index cannot be trusted
  /// @param permanent whether the node must not start again, rather than be repaired
  /// @param reason one line for the operator
  record Quarantine(long index, boolean permanent, String reason) {}

  /// The stored identity, or empty for a new data directory.
  Optional<Identity> identity();

  /// The random number that the directory was set up with. It lets other members notice that a disk
  /// was wiped. Never 0, except for a new data directory.
  long incarnation();

  /// The initial members of the cluster. Empty until [#found], and always on a node that joined
  /// later.
  Optional<Membership> founders();

  /// Stores the identity durably. Called for a new data directory only.
  ///
  /// @param incarnation not 0
  /// @throws StorageException if the disk operation fails, or if there is an identity already
  void establish(Identity identity, long incarnation) throws StorageException;

  /// Whether a restore or a recovery has created this directory, and [#stopAwaitingMembers] has not
  /// been called since. False by default.
  default boolean awaitsMembers() {
    return false;
  }

  /// Durably records that the other members have joined a restored node, or that it has none.
  ///
  /// @throws StorageException if the disk operation fails
  default void stopAwaitingMembers() throws StorageException {}

  /// The members of the new cluster if this directory was restored from a backup and that cluster
  /// has not been bootstrapped yet. Otherwise empty, which is the default.
  default Optional<Membership> restored() {
    return Optional.empty();
  }

  /// Durably assigns a new incarnation to a [#restored] directory. Called at each startup until the
  /// cluster is bootstrapped. A copy of the directory therefore counts as a different disk, even
  /// after the original has bootstrapped the cluster.
  ///
  /// @param incarnation not 0
  /// @throws StorageException if the disk operation fails
  default void reincarnate(long incarnation) throws StorageException {
    throw new IllegalStateException("this data directory was not restored from a backup");
  }

  /// Bootstraps the cluster by durably storing its initial members. Called at most once, by the
  /// node's log thread, before the first entry that was not [#restored].
  ///
  /// @throws StorageException if the disk operation fails
  void found(Membership initialMembers) throws StorageException;

  /// Durably marks the storage as holding data of this cluster version, so that older releases
  /// reject it. Called at startup with the highest version in the log and the newest snapshot, and
  /// by the node's log thread before it writes a configuration with a version. The default does
  /// nothing, which is safe if the storage's format does not depend on the version: a node also
  /// checks the versions in its log and its snapshot when it starts.
  ///
  /// @throws StorageException if the disk operation fails
  default void recordVersion(ClusterVersion version) throws StorageException {}

  /// The number last passed to [#setClusterIdentity], or 0. Called at startup.
  long clusterIdentity();

  /// Durably stores the number that distinguishes the node's cluster from others with the same
  /// cluster id. Called by the node's log thread while [#clusterIdentity] is 0. Without it, a
  /// restarted node that has no snapshot yet might follow another cluster.
  ///
  /// @param identity not 0
  /// @throws StorageException if the disk operation fails
  void setClusterIdentity(long identity) throws StorageException;

  /// Whether the node is drained. Called at startup.
  boolean isDrained();

  /// Durably stores whether the node is drained. Called by the node's log thread.
  ///
  /// @throws StorageException if the disk operation fails
  void setDrained(boolean drained) throws StorageException;

  /// The bytes last passed to [#setStateOrigin], if any. Called at startup.
  Optional<byte[]> stateOrigin();

  /// Atomically and durably replaces an opaque record of at most 4 KiB that says where the node's
  /// state came from. Called by the snapshot transfer thread, possibly at the same time as other
  /// methods. Without it, a restarted node that has copied a wrong state could help outvote the
  /// correct one.
  ///
  /// @throws StorageException if the disk operation fails; the node may call this method again
  void setStateOrigin(byte[] bytes) throws StorageException;

  /// The bytes last passed to [#setCommitRecord], if any. After a power failure, they may be
  /// outdated or corrupt. The engine ignores trailing bytes. Called at startup.
  Optional<byte[]> commitRecord();

  /// Replaces an opaque record of at most 4 KiB that says which entries are committed. Called by
  /// the node's log thread up to 50 times a second, so it should not sync. Without it, a restarted
  /// node might not notice that the cluster has lost committed entries.
  ///
  /// @throws StorageException if the disk operation fails; the node may call this method again
  void setCommitRecord(byte[] bytes) throws StorageException;

  /// The bytes last passed to [#setOutcomeRecord], if any. After a power failure, they may be
  /// outdated or corrupt. The engine ignores trailing bytes. Called at startup.
  Optional<byte[]> outcomeRecord();

  /// Replaces an opaque record of at most 4 KiB that says what the applied commands of a replica
  /// have done. Called by the apply thread after every batch, possibly at the same time as other
  /// methods, so it must not sync. Without it, a release that replays the log after a crash might
  /// change the state unnoticed.
  ///
  /// @throws StorageException if the disk operation fails; the node may call this method again
  void setOutcomeRecord(byte[] bytes) throws StorageException;

  /// The bytes last passed to [#setMemberSchemas], if any. Called at startup.
  Optional<byte[]> memberSchemas();

  /// Atomically and durably replaces an opaque record of at most 16 MiB that says which commands
  /// the other members of a replica can decode. Called by the node's log thread. Without it, a
  /// restarted node might accept a command that an absent member cannot decode.
  ///
  /// @throws StorageException if the disk operation fails; the node may call this method again
  void setMemberSchemas(byte[] bytes) throws StorageException;

  /// The bytes last passed to [#setPeerRecord], if any. Called at startup.
  Optional<byte[]> peerRecord();

  /// Atomically and durably replaces an opaque record of at most 4 KiB that says how far the node
  /// has seen its peers' disks. Called by the snapshot transfer thread a few times a second,
  /// possibly at the same time as other methods. Without it, a restarted node might count the vote
  /// of a peer that runs on an older copy of its disk.
  ///
  /// @throws StorageException if the disk operation fails; the node may call this method again
  void setPeerRecord(byte[] bytes) throws StorageException;

  /// The stored quarantine, if there is one. Called at startup.
  Optional<Quarantine> quarantine();

  /// Stores a quarantine durably, or removes it. Called by the node's log thread. Without it, a
  /// restarted node would serve its wrong data.
  ///
  /// @throws StorageException if the disk operation fails
  void setQuarantine(Optional<Quarantine> quarantine) throws StorageException;
}
