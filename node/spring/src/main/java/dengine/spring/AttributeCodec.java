package dengine.spring;

import static java.util.Objects.requireNonNullElse;

import dengine.api.log.SafeLogger;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.OutputStream;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ConfigurableObjectInputStream;

/// Serializes the attributes of sessions. It reads only classes from allowed packages, so that
/// somebody who can change the stored data cannot run code through an arbitrary library. Thread-
/// safe.
final class AttributeCodec {
  private static final int MAX_DEPTH = 200;

  /// Hash tables allocate more slots than they have entries.
  private static final int MAX_ARRAY_LENGTH = 2 * SessionTables.MAX_BYTES;

  /// What Spring MVC and Spring Security store, and common values, each with its subpackages.
  private static final List<String> PACKAGES =
      List.of(
          "java.math",
          "java.time",
          "java.util",
          "org.springframework.http",
          "org.springframework.security",
          "org.springframework.util",
          "org.springframework.validation",
          "org.springframework.web");

  private static final Set<String> CLASSES =
      Set.of(
          "java.net.URI",
          "java.net.URL",
          "java.sql.Date",
          "java.sql.Time",
          "java.sql.Timestamp",
          // These three call the destroy methods of a session bean.
          "org.springframework.beans.factory.annotation.InitDestroyAnnotationBeanPostProcessor",
          "org.springframework.beans.factory.support.DisposableBeanAdapter",
          "org.springframework.context.annotation.CommonAnnotationBeanPostProcessor",
          "org.springframework.context.support.DefaultMessageSourceResolvable");

  /// @param bytes the encoding of this copy. It may differ from that of the original, which must
  ///     not look like a change
  @SuppressWarnings("ArrayRecordComponent")
  record Decoded(Object value, byte[] bytes) {}

  private final @Nullable ClassLoader loader;
  private final List<String> packages;

  /// @param packages of the application, and those that it allows, each with its subpackages
  AttributeCodec(@Nullable ClassLoader loader, List<String> packages) {
    this.loader = loader;
    this.packages = Stream.concat(PACKAGES.stream(), packages.stream()).toList();
  }

  byte[] encode(String name, Object value) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var unused = write(name, value, bytes);
    return bytes.toByteArray();
  }

  /// Returns whether the value has credentials, which are left out.
  private static boolean write(String name, @Nullable Object value, OutputStream bytes)
      throws IOException {
    try (var out = new RedactingOutputStream(bytes)) {
      out.writeObject(value);
      return out.hasRedacted();
    } catch (IOException unsupported) {
      throw failure(name, unsupported.toString(), unsupported);
    }
  }

  /// A stored value without its credentials; empty if it has none.
  Optional<byte[]> redact(String name, byte[] stored) throws IOException {
    var bytes = new ByteArrayOutputStream();
    return RedactingOutputStream.mayHaveCredentials(stored)
            && write(name, read(name, stored), bytes)
        ? Optional.of(bytes.toByteArray())
        : Optional.empty();
  }

  /// Null if the stored value is.
  @Nullable Decoded decode(String name, byte[] stored) throws IOException {
    Object value = read(name, stored);
    return value == null ? null : new Decoded(value, encode(name, value));
  }

  @Nullable Object read(String name, byte[] bytes) throws IOException {
    Filter filter = new Filter();
    try (var in = new ConfigurableObjectInputStream(new ByteArrayInputStream(bytes), loader)) {
      // A stream's own filter would replace the one that an operator has set for the JVM.
      in.setObjectInputFilter(ObjectInputFilter.merge(filter, in.getObjectInputFilter()));
      return in.readObject();
    } catch (IOException | ClassNotFoundException | RuntimeException | LinkageError unreadable) {
      throw failure(name, requireNonNullElse(filter.problem, unreadable.toString()), unreadable);
    }
  }

  private static IOException failure(String name, String problem, Throwable cause) {
    return new IOException(
        SafeLogger.escape("the attribute \"" + name + "\" is unusable: " + problem), cause);
  }

  /// Spring Security stores the exception of a failed login, whose cause may come from any library.
  /// The subpackages of `java.lang` have the proxies and lambdas that exploits are built from.
  private boolean allows(Class<?> type) {
    String name = type.getPackageName();
    return name.equals("java.lang")
        || type.isAnnotation()
        || Enum.class.isAssignableFrom(type)
        || Throwable.class.isAssignableFrom(type)
        || CLASSES.contains(type.getName())
        || packages.stream().anyMatch(root -> name.equals(root) || name.startsWith(root + "."));
  }

  /// Remembers why it has rejected a stream, because the JDK's exception does not say.
  private final class Filter implements ObjectInputFilter {
    private @Nullable String problem;

    @Override
    public Status checkInput(FilterInfo info) {
      Class<?> type = info.serialClass();
      while (type != null && type.isArray()) {
        type = type.getComponentType();
      }
      if (info.depth() > MAX_DEPTH || info.arrayLength() > MAX_ARRAY_LENGTH) {
        problem =
            "the value is too large, permitted: %d levels of objects, and arrays of %d elements"
                .formatted(MAX_DEPTH, MAX_ARRAY_LENGTH);
      } else if (type != null && !allows(type)) {
        problem =
            "the class %s is not allowed; if you trust it, add %s to %s"
                .formatted(
                    type.getName(), type.getPackageName(), "dengine.sessions.allowed-packages");
      }
      return problem == null ? Status.UNDECIDED : Status.REJECTED;
    }
  }
}
