package dengine.operations.erase;

import dengine.api.log.SafeLogger;
import dengine.engine.spi.DirectoryLock;
import dengine.engine.spi.StorageException;
import dengine.storage.FileStorageEngine;
import dengine.storage.StorageOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Finds what the manual's procedures leave next to a node's data directory. That place may also
/// hold the directories of other nodes, which an operator must never be told to delete.
///
/// @param data the node's data directory
/// @param clusterIdentity 0 if the cluster has none yet
/// @param peers the ids of the other members
public record SetAsideCopies(Path data, long clusterIdentity, List<Integer> peers) {
  private static final System.Logger LOG = SafeLogger.of(SetAsideCopies.class.getName());
  private static final String LOCK = "LOCK";
  private static final String FENCED = "IDENTITY.recovered";

  /// The names that the manual gives to copies, and the usual ones.
  private static final String COPY_NAMES = "state|copy|recovered|rescued|drill|staging|old|aside";

  private static final Pattern DATA_FILE =
      Pattern.compile(
          "(log-\\d+\\.seg|snapshot-\\d+-\\d+\\.snap|evidence\\.snap|part-.+-\\d+-.+\\.dat).*");

  /// Lists the copies in the order of their paths. May wait for the disk.
  public List<Path> find() {
    Set<Path> copies = new TreeSet<>();
    try {
      // If the directory is a link, a copy may be next to either end.
      searchAround(data.toRealPath(), copies);
      searchAround(data.toAbsolutePath().normalize(), copies);
    } catch (IOException | UncheckedIOException unreadable) {
      LOG.log(System.Logger.Level.WARNING, "event=copies-not-listed", unreadable);
    }
    return List.copyOf(copies);
  }

  private void searchAround(Path own, Set<Path> copies) throws IOException {
    Path parent = own.resolveSibling("").toRealPath();
    for (String name : namesIn(parent)) {
      Path sibling = parent.resolve(name);
      if (Files.isDirectory(sibling)
          ? isCopy(sibling, nameOf(own))
          : DATA_FILE.matcher(name).matches()) {
        copies.add(sibling);
      }
    }
  }

  private boolean isCopy(Path directory, String ownName) {
    try {
      boolean isRelated =
          Files.exists(directory.resolve(FENCED))
              || comesFromThisCluster(directory)
                  .orElseGet(() -> isNamedLikeACopy(directory, ownName));
      return isRelated
          && !Files.isSameFile(directory, data)
          && hasData(directory)
          && !isInUse(directory);
    } catch (NoSuchFileException deleted) {
      return false;
    } catch (IOException | UncheckedIOException unreadable) {
      return nameOf(directory).startsWith(ownName + "."); // it may belong to root
    }
  }

  /// False for the directory of a peer, which may only be stopped. Empty if its identity does not
  /// tell, because a restore gives a cluster a new one.
  private Optional<Boolean> comesFromThisCluster(Path directory) {
    try {
      return clusterIdentity != 0
              && FileStorageEngine.clusterIdentity(directory, StorageOptions.DEFAULT)
                  == clusterIdentity
          ? FileStorageEngine.owner(directory, StorageOptions.DEFAULT)
              .map(owner -> !peers.contains(owner.nodeId()))
          : Optional.empty();
    } catch (StorageException missingOrCorrupt) {
      return Optional.empty();
    }
  }

  private static boolean isNamedLikeACopy(Path directory, String ownName) {
    return nameOf(directory)
        .matches("(.*[._ -])?(" + Pattern.quote(ownName) + "|" + COPY_NAMES + ")([._ ~-].*)?");
  }

  private static boolean hasData(Path directory) throws IOException {
    return Files.isRegularFile(directory.resolve("STATE"))
        || Files.exists(directory.resolve("state/STATE"))
        || namesIn(directory).stream().anyMatch(DATA_FILE.asMatchPredicate());
  }

  private boolean isInUse(Path directory) throws IOException {
    Path file = directory.resolve(LOCK);
    if (!Files.exists(file)) {
      return false;
    }
    // Closing a hard link to one of this node's lock files would release that lock.
    for (Path own : List.of(data.resolve(LOCK), data.resolve("state").resolve(LOCK))) {
      if (Files.exists(own) && Files.isSameFile(file, own)) {
        return Files.isSameFile(directory, own.resolveSibling(""));
      }
    }
    try (DirectoryLock lock = DirectoryLock.tryLock(file).orElse(null)) {
      return lock == null;
    }
  }

  private static List<String> namesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(SetAsideCopies::nameOf).toList();
    }
  }

  private static String nameOf(Path path) {
    return String.valueOf(path.getFileName());
  }
}
