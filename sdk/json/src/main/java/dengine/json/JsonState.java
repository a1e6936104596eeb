package dengine.json;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.OptionalLong;
import java.util.function.Supplier;

/// Saves, restores and hashes the whole state of a service: a record, or a class with fields.
/// Static and transient fields are skipped. Thread-safe, if the state does not change meanwhile.
///
/// A restored state must behave like the original. Where it would not, [#write] and [#digest]
/// throw an exception that names the field and the fix. A record, an array or a collection may be
/// stored in several places, unless it is a collection that [#read] refills. The iteration order of
/// a `HashMap` or `HashSet` is not preserved, and an unmodifiable view is restored as a copy.
///
/// @param <S> the type of the state
public final class JsonState<S> {
  private final Supplier<S> factory;
  private final ObjectShape shape;

  /// Calls the factory once, to learn the class of the state and of its collections.
  ///
  /// @param factory returns a new initial state on every call
  /// @throws IllegalArgumentException if the type of a field is not supported
  public JsonState(Supplier<S> factory) {
    this.factory = factory;
    this.shape = new Shapes(Dialect.STATE).root(factory.get());
  }

  /// Writes the state. Does not close the stream.
  public void write(S state, OutputStream out) throws IOException {
    try {
      JsonOutput json = new JsonOutput(Dialect.STATE, out);
      shape.write(state, json);
      json.drain();
    } catch (RuntimeException failure) {
      throw new JsonException("cannot write the state: " + failure, failure);
    }
  }

  /// Reads the stream to its end, without closing it. The collections of a new initial state are
  /// refilled, so they keep their class and comparator. A missing field keeps its initial value.
  @SuppressWarnings("unchecked") // the shape is that of S
  public S read(InputStream in) throws IOException {
    try {
      JsonInput json = JsonInput.of(Dialect.STATE, in);
      Object state = shape.readInto(factory.get(), json);
      json.end();
      return (S) state;
    } catch (RuntimeException failure) {
      throw new JsonException("cannot read the state: " + failure, failure);
    }
  }

  /// A hash like [Json#digest], or empty if the state has more than `maxValues` values. Each
  /// element, each map entry and each field without a default value counts as one.
  public OptionalLong digest(S state, int maxValues) throws IOException {
    try {
      Digest digest = new Digest(Dialect.STATE, maxValues);
      return digest.finish(shape.digest(state, digest));
    } catch (RuntimeException failure) {
      throw new JsonException("cannot compute the digest of the state: " + failure, failure);
    }
  }
}
