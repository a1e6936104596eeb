package dengine.archtest;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The public types of the modules that are published, read from where they were built.
final class PublishedTypes {
  private static final List<String> TOP_LEVEL = findTopLevel();

  private PublishedTypes() {}

  /// The packages that have a public type.
  static Set<String> packages() {
    return TOP_LEVEL.stream()
        .map(PublishedTypes::packageOf)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /// The types of some packages that an application can name, including nested ones.
  static List<Class<?>> in(Set<String> packages) {
    return TOP_LEVEL.stream()
        .filter(name -> packages.contains(packageOf(name)))
        .flatMap(name -> withNested(load(name)))
        .toList();
  }

  /// Loads a class without initializing it.
  static Class<?> load(String name) {
    try {
      return Class.forName(name, false, PublishedTypes.class.getClassLoader());
    } catch (ClassNotFoundException missing) {
      throw new IllegalStateException(name + " is not on the class path of these tests", missing);
    }
  }

  static String packageOf(String type) {
    return type.substring(0, type.lastIndexOf('.'));
  }

  private static Stream<Class<?>> withNested(Class<?> type) {
    return Stream.concat(
        Stream.of(type),
        Arrays.stream(type.getDeclaredClasses())
            .filter(nested -> (nested.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0)
            .flatMap(PublishedTypes::withNested));
  }

  private static List<String> findTopLevel() {
    List<String> names = new ArrayList<>();
    try (var directories = Files.walk(Path.of("../.."), 2)) {
      for (Path module : directories.toList()) {
        Path pom = module.resolve("pom.xml");
        if (Files.isDirectory(module.resolve("src/main/java"))
            && !Files.readString(pom).contains("<maven.deploy.skip>true")) {
          addTopLevel(module.resolve("target/classes/dengine"), names);
        }
      }
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
    return names.stream().sorted().toList();
  }

  private static void addTopLevel(Path classes, List<String> names) throws IOException {
    try (var files = Files.walk(classes)) {
      for (Path file : files.toList()) {
        if (file.getFileName().toString().matches("[^$]+\\.class")) {
          ClassModel type = ClassFile.of().parse(file);
          if (type.flags().has(AccessFlag.PUBLIC)) {
            names.add(type.thisClass().asInternalName().replace('/', '.'));
          }
        }
      }
    }
  }
}
