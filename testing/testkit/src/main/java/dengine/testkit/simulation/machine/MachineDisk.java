package dengine.testkit.simulation.machine;

import dengine.engine.identity.PeerRecord;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StorageEngine;
import dengine.engine.spi.StorageException;
import dengine.raft.Membership;
import dengine.storage.FileStorageEngine;
import dengine.storage.NewDirectory;
import dengine.storage.file.Disk;
import dengine.storage.file.StorageOptions;
import dengine.testkit.simulation.Violation;
import dengine.testkit.simulation.disk.DiskCorruption;
import dengine.testkit.simulation.disk.ExpectedLog;
import dengine.testkit.simulation.disk.StoredParts;
import dengine.testkit.simulation.scenario.FaultKind;
import dengine.testkit.storage.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The simulated disk of one machine. It models crashes, power loss, I/O errors, lack of space and
/// corruption, and checks that the recovered data matches what was written.
public final class MachineDisk {

  private static final String SNAPSHOT = "snapshot-";
  private static final String PART = "part-";

  private final SimulatedMachine machine;
  private final SimulatedCluster cluster;
  private final RandomGenerator random;
  private final Path directory;
  private SimulatedDisk disk = new SimulatedDisk();
  private @Nullable SimulatedDisk older;
  private @Nullable DiskCorruption corruption;
  private SimulatedDisk.Faults faults = SimulatedDisk.Faults.NONE;

  /// The time until which there is no free space for snapshots.
  private long fullUntil;

  /// What the last node that came up has written; nothing if its disk was taken out.
  private @Nullable ExpectedLog remembered;

  /// Whether power was lost since that node died.
  private boolean powerLost;

  private boolean mayBeOlder;

  MachineDisk(SimulatedMachine machine, SimulatedCluster cluster) {
    this.machine = machine;
    this.cluster = cluster;
    this.random = cluster.random();
    this.directory = Path.of("node-" + machine.id());
  }

  Path directory() {
    return directory;
  }

  /// The disk that the running process uses, for a state machine with its own files.
  public Disk files() {
    return disk;
  }

  private MetaStore.Identity identity() {
    return new MetaStore.Identity(SimulatedMachine.CLUSTER, machine.id());
  }

  private StorageOptions options(Disk on) {
    return StorageOptions.DEFAULT
        .withDisk(on)
        .withSegmentBytes(machine.parameters().segmentBytes())
        .withWallClock(() -> Instant.ofEpochMilli(machine.wallMillis()))
        .withoutBackground();
  }

  /// What a process that begins finds, which must be what the last one left.
  ExpectedLog open(NodeProcess process) {
    if (hasCorruptPart()
        && cluster.machines().values().stream().anyMatch(SimulatedMachine::lacksState)) {
      repair(); // otherwise no node might be left to repair the others
    }
    if (corruption != null && remembered != null) {
      corruption.snapshotIndex().ifPresent(remembered.snapshots()::mayBeIgnored);
    }
    FileStorageEngine files =
        FileStorageEngine.open(directory, identity(), options(process.bugInjector().around(disk)));
    files.cut().ifPresent(unused -> cluster.coverage().hit("incomplete last batch cut"));
    ExpectedLog log = new ExpectedLog(process.bugInjector().around(files));
    lookBack(files);
    remembered = log;
    powerLost = false;
    return log;
  }

  /// What the running node has written so far, synced or not, or the last one that ran.
  public Optional<ExpectedLog> log() {
    return Optional.ofNullable(remembered);
  }

  /// What the disk would hold if everything that is not safe were lost now.
  SimulatedDisk platter() {
    return machine.parameters().losesPower() ? disk.afterPowerCut(choice -> 0) : disk.afterKill();
  }

  /// The files that contain a text now, or would after a power cut.
  public List<Path> filesWith(String text) {
    List<Path> found = new ArrayList<>();
    for (SimulatedDisk copy : List.of(disk.afterKill(), disk.afterPowerCut(choice -> 0))) {
      copy.files().stream()
          .filter(
              file -> new String(copy.content(file), StandardCharsets.ISO_8859_1).contains(text))
          .forEach(found::add);
    }
    return found;
  }

  /// Opens a copy of the disk as a new process would.
  FileStorageEngine reopen(SimulatedDisk copy) {
    return FileStorageEngine.open(directory, identity(), options(copy));
  }

  /// What a disk says of the part its node has in the cluster.
  ///
  /// @param incarnation 0 for a disk that was never used
  /// @param membership the configuration a node goes by that starts on it; empty if it knows none
  record Standing(long incarnation, Optional<Membership> membership) {}

  /// What is on the disk now.
  Standing standing() {
    repair();
    try (StorageEngine there = reopen(disk.afterKill())) {
      ExpectedLog log = new ExpectedLog(there);
      return new Standing(there.meta().incarnation(), log.lastMembership());
    } catch (StorageException rejected) {
      // Any injected corruption has just been repaired.
      throw new Violation("node " + machine.id() + " cannot open its disk, " + this, rejected);
    }
  }

  /// Whether there are only so many entries after the newest snapshot, and only so many before it.
  /// On disk a part of a file or two may be waiting until all of it can be deleted.
  public boolean isBounded(long after, long before) {
    ExpectedLog log = remembered;
    if (log == null || log.sinceSnapshot() > after) {
      return false;
    }
    try (StorageEngine there = reopen(disk.afterKill())) {
      return log.bytesBefore(there.log(), before) <= 2L * machine.parameters().segmentBytes();
    }
  }

  /// Whether the running node has a snapshot open.
  public boolean hasReaders() {
    return machine.isUp() && log().filter(log -> log.snapshots().hasReaders()).isPresent();
  }

  /// Checks that a manifest lists every part file, unless the node has a reason to keep others. A
  /// failing disk is such a reason, because it also fails deletions.
  public void checkNoPartLeaked() {
    NodeProcess process = machine.process();
    if (process == null
        || process.isExpectedToStop()
        || corruption != null
        || hasReaders()
        || log().filter(log -> log.snapshots().awaitsManifest()).isPresent()) {
      return;
    }
    List<Path> leaked = StoredParts.unlisted(disk, directory);
    cluster.checker().check(leaked.isEmpty(), machine, "no manifest lists " + leaked);
  }

  /// The process on it is gone.
  void crash(boolean power) {
    boolean loses =
        power && machine.parameters().losesPower() && cluster.plan().has(FaultKind.POWER_CUTS);
    if (loses) {
      // Each unsynced sector and name has its own fate.
      List<Integer> outcomes = disk.choices();
      cluster.coverage().hit(outcomes.isEmpty() ? "power cut" : "power cut with unsynced writes");
      disk = disk.afterPowerCut(choice -> random.nextInt(outcomes.get(choice)));
    } else {
      disk = disk.afterKill();
    }
    powerLost |= loses;
    if (cluster.plan().looksAtDisks() && corruption == null) {
      try (FileStorageEngine found = reopen(disk.afterKill())) {
        lookBack(found);
      } catch (StorageException unreadable) {
        throw new Violation(
            "node " + machine.id() + " left a disk that cannot be opened", unreadable);
      }
    }
    prepare();
  }

  /// What is found on the disk is what was written to it.
  private void lookBack(FileStorageEngine found) {
    ExpectedLog expected = remembered;
    if (expected != null && cluster.plan().looksAtDisks() && corruption == null) {
      expected.compare(found.log(), found.snapshots(), !powerLost);
    }
  }

  /// It works.
  void prepare() {
    inject(SimulatedDisk.Faults.NONE);
    cluster.plan().bug().prepare(disk);
  }

  /// Makes the disk work again, with free space.
  void heal() {
    repair();
    fullUntil = 0;
    disk.limitTo(Long.MAX_VALUE);
    prepare();
  }

  private void inject(SimulatedDisk.Faults next) {
    faults = next;
    disk.inject(
        fullUntil <= cluster.scheduler().now()
            ? next
            : (call, path) -> {
              next.before(call, path);
              if ((path.contains(SNAPSHOT) || path.contains(PART))
                  && (path.startsWith("write") || path.startsWith("create"))) {
                cluster.coverage().hit("no space for a snapshot");
                throw new IOException("No space left on device");
              }
            });
  }

  /// Leaves no free space for snapshots for a while. The space that the log needs is reserved.
  public void fill(long duration) {
    long until = cluster.scheduler().now() + duration;
    fullUntil = until;
    disk.limitTo(0);
    inject(faults);
    cluster
        .scheduler()
        .at(
            until,
            () -> {
              if (fullUntil == until) {
                fullUntil = 0;
                disk.limitTo(Long.MAX_VALUE);
                inject(faults);
              }
            });
  }

  /// The process dies before one of the next calls, between any two of them.
  public void crashAt(int calls) {
    inject(
        (call, path) -> {
          NodeProcess current = machine.process();
          if (call >= calls && current != null) {
            current.die();
            throw new SimulatedDisk.PowerCut();
          }
        });
  }

  /// The process dies before one of the directory syncs that follow its next part. That is when
  /// the order of a snapshot's names matters, and [#crashAt] rarely hits it.
  ///
  /// @param syncs how many of those syncs succeed
  public void crashInSnapshot(int syncs) {
    inject(
        new SimulatedDisk.Faults() {
          private boolean hasPart;
          private int syncsLeft = syncs;

          @Override
          public void before(int call, String path) {
            hasPart |= path.contains(PART);
            NodeProcess current = machine.process();
            if (current != null
                && (syncsLeft < 0
                    || (hasPart && path.startsWith("forceDirectory") && --syncsLeft < 0))) {
              current.die();
              throw new SimulatedDisk.PowerCut();
            }
          }
        });
  }

  /// One of the next syncs or writes fails.
  public void failAt(int calls, String how) {
    inject(
        (call, path) -> {
          if (call >= calls) {
            NodeProcess current = machine.process();
            if (current != null) {
              current.expectToStop();
            }
            throw new IOException(how);
          }
        });
  }

  /// Puts an older copy of the disk in, or keeps one for later.
  public void swap(boolean back) {
    repair();
    remembered = null;
    SimulatedDisk current = disk.copy();
    if (back && older != null) {
      disk = older;
      mayBeOlder = true;
      prepare();
    }
    older = current;
  }

  /// Puts in a copy of another machine's disk, like a snapshot of a volume.
  public void copy(MachineDisk original) {
    revert(original.image());
    original.mayBeOlder = true;
  }

  /// Takes a snapshot of the volume.
  public SimulatedDisk image() {
    return disk.afterKill();
  }

  void revert(SimulatedDisk image) {
    wipe();
    disk = image.afterKill();
    mayBeOlder = true;
    prepare();
  }

  /// Whether the disk was copied, or has come back, so that peers may have seen it further ahead.
  boolean mayBeOlder() {
    return mayBeOlder;
  }

  /// Leaves what `dengine readmit` of release 0.8.0 wrote, which later releases must still honor.
  public void readmit() {
    try (StorageEngine files = reopen(disk)) {
      MetaStore meta = files.meta();
      PeerRecord old =
          meta.peerRecord()
              .flatMap(bytes -> PeerRecord.decode(meta.incarnation(), bytes))
              .orElse(PeerRecord.EMPTY);
      long at = Math.max(old.readmittedAt() + 1, machine.wallMillis());
      var readmitted = new PeerRecord(at, true, old.marks(), old.duplicates());
      meta.setPeerRecord(readmitted.encode(meta.incarnation()));
      meta.setQuarantine(Optional.empty());
    }
  }

  /// Puts a new disk in.
  void wipe() {
    mayBeOlder = false;
    corruption = null;
    remembered = null;
    disk = new SimulatedDisk();
    prepare();
  }

  /// Creates the data directory from a backup, as `snapshot restore` does.
  public void restore(byte[] backup, Membership members, NewDirectory.Gap gap) {
    Path file = Path.of("backups", "backup");
    try {
      disk.createDirectory(Path.of("backups"));
      disk.create(file).close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    disk.put(file, backup);
    long incarnation = random.nextLong(1, Long.MAX_VALUE);
    NewDirectory.restore(
        options(disk),
        file,
        directory,
        new NewDirectory.Founding(identity(), incarnation, members),
        gap);
    disk.lose(file);
    // The tool has exited, and what it did not sync is lost.
    disk = disk.afterPowerCut(choice -> 0);
  }

  /// Puts a new disk in that says it was the old one.
  public void wipeButForIdentity() {
    MetaStore.Identity owner = identity();
    long incarnation = standing().incarnation();
    Optional<Membership> initialMembers = Optional.empty();
    try (StorageEngine before = reopen(disk.afterKill())) {
      initialMembers = before.meta().founders();
    }
    wipe();
    try (StorageEngine fresh = reopen(disk)) {
      fresh.meta().establish(owner, incarnation);
      initialMembers.ifPresent(fresh.meta()::found);
    }
    disk = disk.afterKill();
    prepare();
  }

  /// Corrupts durable bytes of the log while no process uses it.
  public void corruptLog() {
    if (!machine.isUp() && corruption == null) {
      DiskCorruption.ofLog(disk, random).ifPresent(done -> corruption = done);
    }
  }

  /// Corrupts a snapshot, whether or not a process uses it.
  public void rot() {
    if (corruption == null) {
      DiskCorruption.ofSnapshot(disk, random)
          .ifPresent(
              done -> {
                corruption = done;
                cluster.coverage().hit(done.isOfPart() ? "part corrupted" : "snapshot rotten");
              });
    }
  }

  /// Whether there are snapshots that consist of parts.
  public boolean hasParts() {
    return disk.list(directory).stream().anyMatch(file -> file.toString().contains(PART));
  }

  /// Whether a part of a snapshot has been corrupted on purpose.
  public boolean hasCorruptPart() {
    return corruption != null && corruption.isOfPart();
  }

  boolean isCorrupt() {
    return corruption != null;
  }

  /// Brings back what it was.
  void repair() {
    if (corruption != null) {
      corruption.undo(disk);
      corruption = null;
    }
  }

  /// Whether an error correctly identifies the injected corruption.
  boolean explains(StorageException failure) {
    return corruption != null && corruption.isNamedBy(failure);
  }

  @Override
  public String toString() {
    return "corruption: " + corruption;
  }
}
