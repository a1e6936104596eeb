package dengine.archtest;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The recorded API of one release, and the ways in which today's types can break it.
///
/// @param lines those of [PublicApi], and `open TYPE` for each enum or sealed type whose Javadoc
///     said at the release that it may gain cases
record Release(Set<String> lines) {

  private static final Pattern OUR_TYPE = Pattern.compile("\\bdengine\\.[\\w.$]+");

  /// Reads `released/COMMIT.txt`.
  static Release of(String commit) {
    try {
      return new Release(
          Set.copyOf(Files.readAllLines(Path.of("src/test/resources/released", commit + ".txt"))));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  /// Everything that any of these releases has.
  static Release union(List<String> commits) {
    return new Release(
        commits.stream()
            .flatMap(commit -> of(commit).lines().stream())
            .collect(Collectors.toSet()));
  }

  /// The record of these types if they were released now, which leaves out what is internal. It has
  /// no `open` lines.
  static Release of(List<Class<?>> types) {
    return of(
        types.stream().filter(type -> !Tier.isInternal(type)).toList(),
        member -> !Tier.isInternal(member));
  }

  private static Release of(List<Class<?>> types, Predicate<Executable> included) {
    SortedSet<String> lines = PublicApi.members(types, included);
    lines.addAll(PublicApi.toImplement(types));
    lines.addAll(PublicApi.cases(types));
    return new Release(lines);
  }

  /// What applications could use in this release and these types no longer offer. What was released
  /// must stay even if it is internal now.
  ///
  /// A concrete class may be unsealed, because a `switch` over it must cover the class itself.
  List<String> removedFrom(List<Class<?>> types) {
    Set<String> current = of(types, _ -> true).lines();
    Set<String> concrete =
        types.stream()
            .filter(type -> !type.isEnum() && !Modifier.isAbstract(type.getModifiers()))
            .map(Class::getName)
            .collect(Collectors.toSet());
    return lines.stream()
        .filter(line -> !line.startsWith("implement ") && !line.startsWith("open "))
        .filter(line -> !(line.startsWith("case ") && concrete.contains(typeOf(line))))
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

  boolean hasPackage(String name) {
    return typesOf("type ").map(PublishedTypes::packageOf).anyMatch(name::equals);
  }

  /// The internal types among these that this release does not have.
  List<String> newInternalTypesIn(List<Class<?>> types) {
    Set<String> released = typesOf("type ").collect(Collectors.toSet());
    return types.stream()
        .filter(Tier::isInternal)
        .map(Class::getName)
        .filter(name -> !released.contains(name))
        .toList();
  }

  /// The API of these types that this release does not have, and that names an internal type.
  List<String> newUsesOfInternalTypesIn(List<Class<?>> types) {
    Stream<String> details =
        types.stream()
            .filter(type -> !Tier.isInternal(type))
            .flatMap(type -> PublicApi.details(type, member -> !Tier.isInternal(member)));
    return Stream.concat(of(types).lines().stream(), details)
        .filter(line -> !lines.contains(line))
        .filter(line -> typesNamedIn(line).anyMatch(Tier::isInternal))
        .toList();
  }

  private static Stream<Class<?>> typesNamedIn(String line) {
    return OUR_TYPE.matcher(line).results().map(name -> PublishedTypes.load(name.group()));
  }

  private Stream<String> typesOf(String kind) {
    return lines.stream().filter(line -> line.startsWith(kind)).map(Release::typeOf);
  }

  private static String typeOf(String line) {
    return line.split(" ", 3)[1];
  }
}
