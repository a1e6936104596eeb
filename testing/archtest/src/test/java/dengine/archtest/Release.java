package dengine.archtest;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The recorded API of one release, and the ways in which today's types can break it.
///
/// @param lines those of [PublicApi], and `open TYPE` for each enum or sealed type whose Javadoc
///     said at the release that it may gain cases
record Release(Set<String> lines) {

  /// Reads `released/COMMIT.txt`.
  static Release of(String commit) {
    try {
      return new Release(
          Set.copyOf(Files.readAllLines(Path.of("src/test/resources/released", commit + ".txt"))));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  /// The record of these types, if they were released now. It has no `open` lines.
  static Release of(List<Class<?>> types) {
    SortedSet<String> lines = PublicApi.members(types);
    lines.addAll(PublicApi.toImplement(types));
    lines.addAll(PublicApi.cases(types));
    return new Release(lines);
  }

  /// What programs could use in this release and these types no longer offer.
  List<String> removedFrom(List<Class<?>> types) {
    Set<String> current = of(types).lines();
    return lines.stream()
        .filter(line -> !line.startsWith("implement ") && !line.startsWith("open "))
        .filter(line -> !current.contains(line))
        .sorted()
        .toList();
  }

  /// Abstract methods that an implementation of one of this release's interfaces does not have.
  List<String> newAbstractMethodsIn(List<Class<?>> types) {
    return PublicApi.toImplement(types).stream()
        .filter(line -> lines.contains("type " + typeOf(line) + " interface"))
        .filter(line -> !lines.contains(line))
        .toList();
  }

  /// Cases that a `switch` over one of this release's enums or sealed types does not cover.
  List<String> newCasesIn(List<Class<?>> types) {
    Set<String> closed = typesOf("case ").collect(Collectors.toCollection(TreeSet::new));
    typesOf("open ").forEach(closed::remove);
    return PublicApi.cases(types).stream()
        .filter(line -> closed.contains(typeOf(line)) && !lines.contains(line))
        .toList();
  }

  private Stream<String> typesOf(String kind) {
    return lines.stream().filter(line -> line.startsWith(kind)).map(Release::typeOf);
  }

  private static String typeOf(String line) {
    return line.split(" ", 3)[1];
  }
}
