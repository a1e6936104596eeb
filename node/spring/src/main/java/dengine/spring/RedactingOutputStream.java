package dengine.spring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.security.Principal;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.security.web.savedrequest.SavedRequest;
import org.springframework.util.ClassUtils;

/// Serializes an object without the credentials that Spring Security leaves in a session after a
/// failed login. The object itself does not change. Not thread-safe.
///
/// - An exception refers to the submitted `Authentication`, so each [Principal] in an exception
///   becomes null. Its name goes too, because users type their passwords into that field.
/// - A saved request has all headers, so its `Authorization` header becomes empty.
final class RedactingOutputStream extends ObjectOutputStream {

  private static final boolean HAS_SPRING_SECURITY =
      ClassUtils.isPresent(
          "org.springframework.security.web.savedrequest.SavedRequest",
          RedactingOutputStream.class.getClassLoader());

  private final IdentityHashMap<Object, @Nullable Object> replacements = new IdentityHashMap<>();

  RedactingOutputStream(OutputStream out) throws IOException {
    super(out);
    enableReplaceObject(true);
  }

  /// A quick test of a serialized object, which avoids decoding most of them.
  static boolean mayHaveCredentials(byte[] serialized) {
    String text = new String(serialized, ISO_8859_1);
    return text.contains("java.lang.Throwable") || text.contains("SavedRequest");
  }

  boolean hasRedacted() {
    return !replacements.isEmpty();
  }

  @Override
  protected @Nullable Object replaceObject(Object object) throws IOException {
    if (object instanceof Throwable) {
      // This stream cannot tell where the exception ends, so another one looks at its parts.
      try (var parts = new PrincipalSearch()) {
        parts.writeObject(object);
      }
    } else if (HAS_SPRING_SECURITY) {
      SpringSecurity.authorizationIn(object).forEach(header -> replacements.put(header, ""));
    }
    return replacements.getOrDefault(object, object);
  }

  private final class PrincipalSearch extends ObjectOutputStream {

    PrincipalSearch() throws IOException {
      super(OutputStream.nullOutputStream());
      enableReplaceObject(true);
    }

    @Override
    protected @Nullable Object replaceObject(Object part) {
      if (part instanceof Principal) {
        replacements.put(part, null);
        return null;
      }
      return part;
    }
  }

  /// Loaded only if Spring Security's classes are present.
  private static final class SpringSecurity {

    static List<String> authorizationIn(Object object) {
      return object instanceof SavedRequest request
          ? Stream.of("Authorization", "Proxy-Authorization")
              .flatMap(name -> request.getHeaderValues(name).stream())
              .filter(value -> !value.isEmpty())
              .toList()
          : List.of();
    }
  }
}
