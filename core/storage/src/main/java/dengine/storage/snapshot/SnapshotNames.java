package dengine.storage.snapshot;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.raft.Position;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The names of snapshot files: finished ones, those being written, those being received, and their
/// parts. A snapshot's name begins with its position, in fixed-width digits, so names sort by it.
public final class SnapshotNames {

  /// The order of snapshots: by index, then by term.
  static final Comparator<Position> BY_INDEX =
      Comparator.comparingLong(Position::index).thenComparingLong(Position::term);

  private static final Pattern FINISHED = Pattern.compile("snapshot-(\\d{20})-(\\d{20})\\.snap");
  private static final Pattern WRITING = Pattern.compile("snapshot-\\d{20}-\\d{20}\\.tmp");
  private static final Pattern PARTIAL =
      Pattern.compile("snapshot-\\d{20}-\\d{20}-[0-9a-f]{16}-\\d{1,19}\\.part");

  private static final Pattern PART =
      Pattern.compile("part-([0-9a-f]{8}-\\d{1,19}-.+\\.(dat|part)|\\d{1,19}\\.tmp)");

  private static final Pattern SET_ASIDE = Pattern.compile(".*\\.snap\\b.*|log-\\d{20}\\.seg.+");

  /// The copy of a state that was found to be wrong. It has the format of a snapshot.
  static final String EVIDENCE = "evidence.snap";

  /// Exists while the node has no state. It has the format of a snapshot with empty contents.
  static final String NO_STATE = "NOSTATE";

  private SnapshotNames() {}

  /// The name of a finished snapshot.
  public static String finished(Position position) {
    return stem(position) + ".snap";
  }

  /// The name of a snapshot that this node is writing.
  public static String writing(Position position) {
    return stem(position) + ".tmp";
  }

  /// The name of a snapshot that is being received. It states everything that decides whether a
  /// later transfer can resume this file.
  public static String partial(Snapshot wanted) {
    return String.format(
        Locale.ROOT,
        "%s-%016x-%d.part",
        stem(wanted.point().position()),
        wanted.fingerprint(),
        wanted.bytes());
  }

  /// The name of a part. It states all that identifies the part, so a file is never taken for
  /// another part that a state machine has given the same name.
  public static String part(SnapshotPart part) {
    return stem(part) + ".dat";
  }

  /// The name of a part that is being received.
  static String partialPart(SnapshotPart part) {
    return stem(part) + ".part";
  }

  /// The name of a part or a manifest that is being written.
  static String temporaryPart(long number) {
    return "part-" + number + ".tmp";
  }

  /// Whether this is the file of a part, finished or not.
  public static boolean isPart(Path file) {
    return PART.matcher(name(file)).matches();
  }

  /// The position in the name of a finished snapshot; empty for any other file.
  public static Optional<Position> position(Path file) {
    Matcher matcher = FINISHED.matcher(name(file));
    try {
      return matcher.matches()
          ? Optional.of(
              new Position(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2))))
          : Optional.empty();
    } catch (NumberFormatException e) {
      return Optional.empty(); // twenty digits can exceed a long
    }
  }

  public static boolean isWriting(Path file) {
    return WRITING.matcher(name(file)).matches();
  }

  public static boolean isPartial(Path file) {
    return PARTIAL.matcher(name(file)).matches();
  }

  /// Whether this file holds a state or a part of one, finished or not.
  static boolean holdsState(Path file) {
    return position(file).isPresent()
        || isPart(file)
        || isPartial(file)
        || name(file).equals(EVIDENCE);
  }

  /// Whether this is a snapshot or a part of one, finished or not.
  static boolean isOfSnapshot(Path file) {
    return (holdsState(file) && !name(file).equals(EVIDENCE)) || isWriting(file);
  }

  /// Whether this looks like a snapshot or a log file, but has a name that no node reads.
  static boolean isSetAside(Path file) {
    return !isOfSnapshot(file) && SET_ASIDE.matcher(name(file)).matches();
  }

  /// The finished snapshots among these files, newest first.
  public static List<Path> newestFirst(List<Path> files) {
    return files.stream()
        .filter(path -> position(path).isPresent())
        .sorted(
            Comparator.comparing((Path path) -> position(path).orElseThrow(), BY_INDEX.reversed()))
        .toList();
  }

  /// The unfinished snapshots among these files that no node will finish: everything that was being
  /// written, and every partial one but the newest. The newest is useless as well once a finished
  /// snapshot has at least its position.
  public static List<Path> leftovers(List<Path> files) {
    List<Path> leftovers =
        new ArrayList<>(files.stream().filter(SnapshotNames::isWriting).toList());
    List<Path> partial = files.stream().filter(SnapshotNames::isPartial).sorted().toList();
    String newest = newestFirst(files).stream().findFirst().map(SnapshotNames::stem).orElse("");
    for (Path path : partial) {
      if (!path.equals(partial.getLast()) || stem(path).compareTo(newest) <= 0) {
        leftovers.add(path);
      }
    }
    return leftovers;
  }

  /// The part of a name that states the position.
  private static String stem(Path file) {
    return name(file).substring(0, "snapshot-".length() + 20 + 1 + 20);
  }

  private static String stem(Position position) {
    return String.format(Locale.ROOT, "snapshot-%020d-%020d", position.index(), position.term());
  }

  private static String stem(SnapshotPart part) {
    return "part-"
        + HexFormat.of().toHexDigits(part.checksum())
        + "-"
        + part.bytes()
        + "-"
        + part.name();
  }

  private static String name(Path file) {
    return String.valueOf(file.getFileName());
  }
}
