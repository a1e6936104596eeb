package dengine.embedded.backup.archive;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The newest files of an archive that follow each other without a gap, as of the last [#update].
/// An archive can be far too large to read regularly, so this reads only the header of each file,
/// and only once. Not thread-safe.
public final class ArchiveTail {
  private final Archive archive;
  private final Map<ArchiveFile, ArchiveContent.Header> headers = new HashMap<>();

  /// The files that have turned out to be corrupt behind an intact header.
  private final Set<ArchiveFile> corrupt = new HashSet<>();

  private List<ArchiveFile> files = List.of();
  private Optional<ArchiveContent.Header> start = Optional.empty();

  /// The last result of [#firstMoment], which has to read a whole file.
  private Optional<Dated> dated = Optional.empty();

  private record Dated(long index, ArchiveFile file, Instant time) {}

  public ArchiveTail(Archive archive) {
    this.archive = archive;
  }

  /// Takes all [files][Archive#files] of the archive.
  public void update(List<ArchiveFile> all) throws IOException {
    headers.keySet().retainAll(new HashSet<>(all));
    List<ArchiveFile> newestFirst = new ArrayList<>();
    ArchiveContent.Header first = null;
    try {
      for (ArchiveFile file : all.reversed()) {
        ArchiveContent.Header header = headerOf(file);
        // As in a replay, the files of another series may lie in between.
        if (first == null
            || (header.series().equals(first.series())
                && file.lastIndex() == first.after().index())) {
          first = header;
          newestFirst.add(file);
        }
      }
    } catch (ArchiveContent.Corrupt gap) {
      // No replay gets past this file.
    }
    files = newestFirst.reversed();
    start = Optional.ofNullable(first);
    dated = dated.filter(it -> files.contains(it.file));
  }

  private ArchiveContent.Header headerOf(ArchiveFile file) throws IOException {
    if (corrupt.contains(file)) {
      throw new ArchiveContent.Corrupt(file.name(), null);
    }
    ArchiveContent.Header header = headers.get(file);
    if (header == null) {
      header = archive.readHeader(file);
      headers.put(file, header);
    }
    return header;
  }

  /// Empty if there are no files.
  public Optional<Series> series() {
    return start.map(ArchiveContent.Header::series);
  }

  /// Whether the files go back far enough to continue a backup with this index.
  public boolean reachesBackTo(long index) {
    return start.filter(it -> it.after().index() <= index).isPresent();
  }

  /// The time of the first mark from an index on, which a replay from that index can reach.
  public Optional<Instant> firstMoment(long index) throws IOException {
    dated = dated.filter(it -> it.index == index);
    for (int i = 0; i < files.size() && dated.isEmpty(); i++) {
      ArchiveFile file = files.get(i);
      if (file.lastIndex() >= index) {
        dated =
            marksOf(file).stream()
                .filter(mark -> mark.revision() >= index)
                .findFirst()
                .map(mark -> new Dated(index, file, mark.time()));
      }
    }
    return dated.map(Dated::time);
  }

  private List<Mark> marksOf(ArchiveFile file) throws IOException {
    try {
      return archive.read(file).marks();
    } catch (ArchiveContent.Corrupt e) {
      corrupt.add(file);
      throw e;
    }
  }
}
