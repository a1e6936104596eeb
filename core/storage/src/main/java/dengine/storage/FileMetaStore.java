package dengine.storage;

import dengine.engine.spi.LogStore;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StorageException;
import dengine.raft.ClusterVersion;
import dengine.raft.Membership;
import dengine.storage.file.Disk;
import dengine.storage.file.DiskErrors;
import dengine.storage.file.FormatVersion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The identity of a data directory, kept in its [IdentityFile].
final class FileMetaStore implements MetaStore {

  /// An empty file, so that even a full disk can store it. An operator may delete it.
  private static final String DRAINED = "DRAINED";

  private static final String COMMITTED = "COMMITTED";
  private static final String ORIGIN = "ORIGIN";
  static final String ORIGIN_TEMPORARY = "ORIGIN.tmp";
  private static final String OUTCOMES = "OUTCOMES";
  private static final String SCHEMAS = "SCHEMAS";
  static final String SCHEMAS_TEMPORARY = "SCHEMAS.tmp";
  private static final String PEERS = "PEERS";
  static final String PEERS_TEMPORARY = "PEERS.tmp";
  private static final int MAX_RECORD_BYTES = 4 << 10;
  private static final int MAX_SCHEMAS_BYTES = 16 << 20;

  private final Disk disk;
  private final Path directory;
  private final Identity expected;
  private volatile Optional<IdentityFile> stored;
  private final Runnable beginLog;
  private @Nullable LogStore log;

  /// Stays open, because it is written after every batch. Guarded by this object's monitor.
  private Disk.@Nullable File outcomes;

  private boolean closed;

  /// The format that the cluster versions need which the node has recorded since its start. It
  /// records those that it finds on disk too.
  private int formatOfVersions = FormatVersion.CURRENT;

  /// @param stored the identity on disk; empty for a new directory
  /// @param beginLog sets the log up before the identity is established
  FileMetaStore(
      Disk disk,
      Path directory,
      Identity expected,
      Optional<IdentityFile> stored,
      LogStore log,
      Runnable beginLog) {
    this.beginLog = beginLog;
    this.disk = disk;
    this.directory = directory;
    this.expected = expected;
    this.stored = stored;
    this.log = stored.isPresent() ? null : log;
  }

  @Override
  public Optional<Identity> identity() {
    return stored.map(IdentityFile::owner);
  }

  @Override
  public long incarnation() {
    return stored.map(IdentityFile::incarnation).orElse(0L);
  }

  @Override
  public Optional<Membership> founders() {
    return stored.flatMap(IdentityFile::initialMembers);
  }

  @Override
  public void establish(Identity wanted, long incarnation) {
    IdentityFile made = new IdentityFile(wanted, incarnation, Optional.empty(), Optional.empty());
    establish(made, unused -> {});
  }

  /// Sets the directory up with a log that already has content.
  ///
  /// @param content appends to the log; all of it is durable before the directory has an identity
  void establish(IdentityFile wanted, Consumer<LogStore> content) {
    LogStore newLog = log;
    if (stored.isPresent() || newLog == null) {
      throw new StorageException.ForeignIdentity(directory, expected, wanted.owner());
    }
    if (!wanted.owner().equals(expected)) {
      throw new IllegalArgumentException("opened for " + expected + ", not for " + wanted.owner());
    }
    log = null; // one attempt: after a failure the directory must be opened again
    beginLog.run();
    content.accept(newLog);
    newLog.force();
    wanted.write(disk, directory);
    stored = Optional.of(wanted);
  }

  @Override
  public Optional<Membership> restored() {
    return stored.flatMap(IdentityFile::restored);
  }

  @Override
  public boolean awaitsMembers() {
    return SmallFiles.exists(disk, directory, RestoredDirectory.MARKER);
  }

  @Override
  public void stopAwaitingMembers() {
    SmallFiles.delete(disk, directory, RestoredDirectory.MARKER);
  }

  @Override
  public void reincarnate(long incarnation) {
    IdentityFile before = current();
    if (before.restored().isEmpty()) {
      throw new IllegalStateException(
          "the directory does not hold a restored backup that is waiting for cluster "
              + "bootstrap");
    }
    replace(new IdentityFile(before.owner(), incarnation, Optional.empty(), before.restored()));
  }

  @Override
  public void found(Membership initialMembers) {
    IdentityFile before = current();
    if (before.initialMembers().isPresent()) {
      throw new IllegalStateException(
          "the cluster was already bootstrapped with " + before.initialMembers().get());
    }
    replace(
        new IdentityFile(
            before.owner(), before.incarnation(), Optional.of(initialMembers), Optional.empty()));
  }

  @Override
  public void recordVersion(ClusterVersion version) {
    formatOfVersions = Math.max(formatOfVersions, IdentityFile.formatFor(version));
    updateFormat(quarantine().isPresent());
  }

  private void updateFormat(boolean isQuarantined) {
    int lowest = isQuarantined ? IdentityFile.VERSIONED_FORMAT : FormatVersion.CURRENT;
    IdentityFile wanted = current().withFormat(Math.max(formatOfVersions, lowest));
    if (wanted.format() != current().format()) {
      write(wanted);
    }
  }

  @Override
  public long clusterIdentity() {
    return stored.map(IdentityFile::clusterIdentity).orElse(0L);
  }

  @Override
  public void setClusterIdentity(long identity) {
    write(current().withClusterIdentity(identity));
  }

  @Override
  public Optional<Quarantine> quarantine() {
    return QuarantineFile.read(disk, directory);
  }

  /// A quarantine raises the format, which keeps out releases that would ignore it.
  @Override
  public void setQuarantine(Optional<Quarantine> quarantine) {
    if (quarantine.isPresent()) {
      updateFormat(true);
      QuarantineFile.write(disk, directory, quarantine.get());
    } else if (quarantine().isPresent()) {
      SmallFiles.delete(disk, directory, QuarantineFile.NAME);
      updateFormat(false);
    }
  }

  @Override
  public boolean isDrained() {
    return SmallFiles.exists(disk, directory, DRAINED);
  }

  @Override
  public void setDrained(boolean drained) {
    if (drained) {
      SmallFiles.touch(disk, directory, DRAINED);
    } else {
      SmallFiles.delete(disk, directory, DRAINED);
    }
  }

  @Override
  public Optional<byte[]> stateOrigin() {
    return read(ORIGIN);
  }

  @Override
  public void setStateOrigin(byte[] bytes) {
    replace(disk, directory, ORIGIN, bytes);
  }

  @Override
  public Optional<byte[]> commitRecord() {
    return read(COMMITTED);
  }

  @Override
  public void setCommitRecord(byte[] bytes) {
    SmallFiles.overwrite(disk, directory, COMMITTED, bytes);
  }

  @Override
  public Optional<byte[]> outcomeRecord() {
    return read(OUTCOMES);
  }

  @Override
  public synchronized void setOutcomeRecord(byte[] bytes) {
    if (closed) {
      return;
    }
    try {
      outcomes = outcomes == null ? SmallFiles.openOrCreate(disk, directory, OUTCOMES) : outcomes;
      outcomes.write(ByteBuffer.wrap(bytes), 0);
    } catch (IOException failure) {
      closeOutcomes();
      throw DiskErrors.of("write", directory.resolve(OUTCOMES), bytes.length, failure);
    }
  }

  synchronized void close() {
    closed = true;
    closeOutcomes();
  }

  private void closeOutcomes() {
    try (Disk.File unused = outcomes) {
      outcomes = null;
    } catch (IOException neverSynced) {
      // An outdated record is safe.
    }
  }

  @Override
  public Optional<byte[]> memberSchemas() {
    return read(disk, directory, SCHEMAS, MAX_SCHEMAS_BYTES);
  }

  @Override
  public void setMemberSchemas(byte[] bytes) {
    replace(disk, directory, SCHEMAS, bytes);
  }

  @Override
  public Optional<byte[]> peerRecord() {
    return read(PEERS);
  }

  @Override
  public void setPeerRecord(byte[] bytes) {
    replace(disk, directory, PEERS, bytes);
  }

  /// Durably writes all records of another store, except for its identity.
  static void copyRecords(MetaStore from, Disk disk, Path directory) {
    Map.of(
            ORIGIN, from.stateOrigin(),
            COMMITTED, from.commitRecord(),
            OUTCOMES, from.outcomeRecord(),
            SCHEMAS, from.memberSchemas(),
            PEERS, from.peerRecord())
        .forEach((name, record) -> record.ifPresent(it -> replace(disk, directory, name, it)));
    SmallFiles.delete(disk, directory, QuarantineFile.TEMPORARY);
    from.quarantine().ifPresent(quarantine -> QuarantineFile.write(disk, directory, quarantine));
    if (from.isDrained()) {
      SmallFiles.touch(disk, directory, DRAINED);
    }
  }

  private static void replace(Disk disk, Path directory, String name, byte[] bytes) {
    SmallFiles.delete(disk, directory, name + ".tmp"); // left by a failed attempt
    SmallFiles.replace(disk, directory, name, name + ".tmp", bytes);
  }

  private Optional<byte[]> read(String name) {
    return read(disk, directory, name, MAX_RECORD_BYTES);
  }

  private static Optional<byte[]> read(Disk disk, Path directory, String name, int maxBytes) {
    return SmallFiles.exists(disk, directory, name)
        ? Optional.of(SmallFiles.read(disk, directory.resolve(name), maxBytes))
        : Optional.empty();
  }

  private IdentityFile current() {
    return stored.orElseThrow(() -> new IllegalStateException("there is no identity yet"));
  }

  private void replace(IdentityFile changed) {
    write(changed.withFormat(current().format()).withClusterIdentity(clusterIdentity()));
  }

  private void write(IdentityFile after) {
    after.write(disk, directory);
    stored = Optional.of(after);
  }
}
