package dengine.testkit.simulation.disk;

import dengine.engine.spi.StorageException;
import dengine.testkit.storage.SimulatedDisk;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Corrupts durable data with a flipped bit, a lost write or a misdirected write. In a log, it only
/// affects full files before the last two, so the corruption cannot be mistaken for an incomplete
/// batch. A node that opens the disk must either reject it or be unaffected.
///
/// @param offset of the first byte that changed
/// @param before the sector as it was
/// @param after the sector as it is
public record DiskCorruption(Path file, int offset, int sector, byte[] before, byte[] after) {

  private static final Pattern LOG = Pattern.compile("log-\\d+\\.seg$");
  private static final Pattern SNAPSHOT = Pattern.compile("\\.snap$");
  private static final Pattern SNAPSHOT_INDEX = Pattern.compile("snapshot-(\\d+)-\\d+\\.snap$");
  private static final Pattern PART = Pattern.compile("part-.*\\.dat$");
  private static final int SECTOR = SimulatedDisk.SECTOR;

  /// Corrupts a log, if it has a file.
  public static Optional<DiskCorruption> ofLog(SimulatedDisk disk, RandomGenerator random) {
    List<Path> logs = named(disk, LOG);
    return logs.size() < 3
        ? Optional.empty()
        : of(disk, logs.get(random.nextInt(logs.size() - 2)), random);
  }

  /// Corrupts a finished snapshot, if there is one: its file, its manifest or one of its parts.
  public static Optional<DiskCorruption> ofSnapshot(SimulatedDisk disk, RandomGenerator random) {
    List<Path> parts = named(disk, PART);
    List<Path> snapshots =
        parts.isEmpty() || random.nextInt(3) == 0 ? named(disk, SNAPSHOT) : parts;
    return snapshots.isEmpty()
        ? Optional.empty()
        : of(disk, snapshots.get(random.nextInt(snapshots.size())), random);
  }

  private static List<Path> named(SimulatedDisk disk, Pattern pattern) {
    return disk.files().stream().filter(file -> pattern.matcher(file.toString()).find()).toList();
  }

  private static Optional<DiskCorruption> of(
      SimulatedDisk disk, Path file, RandomGenerator random) {
    byte[] content = disk.content(file);
    if (content.length == 0) {
      return Optional.empty();
    }
    int sectors = (content.length + SECTOR - 1) / SECTOR;
    int sector = random.nextInt(sectors);
    byte[] before = sector(content, sector);
    byte[] after =
        switch (random.nextInt(3)) {
          case 0 -> rotten(before, random);
          case 1 -> new byte[before.length]; // the write was lost
          // the write of another sector came here
          default -> Arrays.copyOf(sector(content, random.nextInt(sectors)), before.length);
        };
    int first = Arrays.mismatch(before, after);
    if (first < 0) {
      return Optional.empty();
    }
    disk.damage(file, sector * SECTOR, after);
    return Optional.of(new DiskCorruption(file, sector * SECTOR + first, sector, before, after));
  }

  private static byte[] sector(byte[] content, int number) {
    return Arrays.copyOfRange(
        content,
        Math.min(number * SECTOR, content.length),
        Math.min((number + 1) * SECTOR, content.length));
  }

  private static byte[] rotten(byte[] sector, RandomGenerator random) {
    byte[] rotten = sector.clone();
    int bit = random.nextInt(rotten.length * 8);
    rotten[bit / 8] ^= (byte) (1 << bit % 8);
    return rotten;
  }

  /// Whether the file is a part of a snapshot.
  public boolean isOfPart() {
    return PART.matcher(file.toString()).find();
  }

  /// The index of the snapshot, if the file is a snapshot or its manifest.
  public OptionalLong snapshotIndex() {
    Matcher name = SNAPSHOT_INDEX.matcher(file.toString());
    return name.find() ? OptionalLong.of(Long.parseLong(name.group(1))) : OptionalLong.empty();
  }

  /// Brings back what was there, unless the file has gone meanwhile.
  public void undo(SimulatedDisk disk) {
    if (disk.files().contains(file) && Arrays.equals(sector(disk.content(file), sector), after)) {
      disk.damage(file, sector * SECTOR, before);
    }
  }

  /// Whether an error names this file and an offset at or before the corruption.
  public boolean isNamedBy(StorageException failure) {
    return failure instanceof StorageException.Corrupt corrupt
        && corrupt.file().equals(file)
        && corrupt.offset() <= offset;
  }

  @Override
  public String toString() {
    return file + " at offset " + offset;
  }
}
