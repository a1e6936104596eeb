package dengine.json;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Finds the collection behind one of the wrappers in `java.util.Collections`. Their fields are not
/// accessible, but they are part of their serialized form, so serialization reveals them. Nothing
/// is stored or deserialized. Used by one thread.
final class Wrappers extends ObjectOutputStream {
  private static final Pattern NAMES =
      Pattern.compile(
          "java\\.util\\.Collections\\$(Unmodifiable|Synchronized|Checked|.*SetFromMap|AsLIFO).*");

  private static final ClassValue<Boolean> IS_WRAPPER =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return NAMES.matcher(type.getName()).matches();
        }
      };

  /// The stream remembers all that it has seen since its last reset.
  private static final int MAX_REMEMBERED = 1000;

  private @Nullable Object found;
  private int remembered;

  private Wrappers() throws IOException {
    super(OutputStream.nullOutputStream());
    enableReplaceObject(true);
  }

  static Wrappers create() {
    try {
      return new Wrappers();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  static boolean isWrapper(Object value) {
    return IS_WRAPPER.get(value.getClass());
  }

  /// The innermost collection or map. Returns the wrapper itself if that is hidden behind a
  /// serialization proxy, as an immutable one is.
  Object backing(Object wrapper) {
    try {
      // Nothing is found in an object that the stream remembers.
      Object inner = ++remembered < MAX_REMEMBERED ? look(wrapper) : null;
      if (inner == null) {
        remembered = 0;
        reset();
        inner = look(wrapper);
      }
      return inner instanceof Collection || inner instanceof Map ? inner : wrapper;
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  private @Nullable Object look(Object wrapper) throws IOException {
    found = null;
    writeObject(wrapper);
    return found;
  }

  @Override
  protected @Nullable Object replaceObject(Object object) {
    if (isWrapper(object)) {
      return object;
    }
    found = found == null ? object : found;
    return null;
  }
}
