package dengine.json;

import java.util.Collection;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// One computation of a digest. Nodes of different releases compare the results, so the arithmetic
/// must never change.
///
/// A problem is reported only at the end. Otherwise, the iteration order would decide whether a
/// large state with a problem yields an exception or no digest.
final class Digest {
  static final long NULL = 0x6a09e667f3bcc908L;

  final Visit visit;

  /// A hash of the order of the state's own linked collections; 0 if that is not compared.
  long order;

  private long remaining;
  private @Nullable JsonException problem;

  Digest(Dialect dialect, long maxValues) {
    this.visit = new Visit(dialect);
    this.remaining = maxValues;
  }

  /// Combines two hashes, depending on their order. This is the finalizer of SplitMix64.
  static long mix(long first, long second) {
    long hash = (first + 0x3c6ef372fe94f82bL) * 0x9e3779b97f4a7c15L + second;
    hash = (hash ^ (hash >>> 30)) * 0xbf58476d1ce4e5b9L;
    hash = (hash ^ (hash >>> 27)) * 0x94d049bb133111ebL;
    return hash ^ (hash >>> 31);
  }

  static long of(String text) {
    long hash = text.length();
    for (int i = 0; i < text.length(); i++) {
      hash = mix(hash, text.charAt(i));
    }
    return hash;
  }

  /// Adds the order of a linked set or map to [#order], if that is being compared.
  void order(Object container, Shape keys) {
    if (order != 0) {
      Collection<?> all =
          container instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) container;
      if (all.size() > remaining) {
        return; // there will be no digest
      }
      for (Object key : all) {
        order =
            mix(order, keys instanceof ScalarShape ? part(keys, key) : ReadBack.hash(keys, key))
                | 1;
      }
    }
  }

  boolean isExhausted() {
    return remaining < 0;
  }

  long remaining() {
    return remaining;
  }

  /// Allows this many values from now on.
  void limitTo(long maxValues) {
    remaining = maxValues;
  }

  /// Counts values toward the limit without hashing them.
  void count(long values) {
    remaining -= values;
  }

  /// Hashes a value that counts toward the limit.
  long element(Shape shape, @Nullable Object value) {
    remaining--;
    return part(shape, value);
  }

  /// Hashes a value that does not count toward the limit, although its contents do.
  long part(Shape shape, @Nullable Object value) {
    if (value == null || isExhausted()) {
      return NULL;
    }
    try {
      return shape.digest(value, this);
    } catch (JsonException found) {
      if (problem == null) {
        problem = found;
      }
      return NULL;
    }
  }

  /// Hashes a field. A default value yields 0, but is checked like any other.
  long field(ObjectShape.Member member, @Nullable Object value) {
    boolean healthy = problem == null;
    boolean counts = value != null && !member.shape().isDefault(value);
    long hash = counts ? element(member.shape(), value) : part(member.shape(), value);
    if (healthy && problem != null) {
      problem = problem.in(member.location());
    }
    return counts ? mix(member.nameHash(), hash) : 0;
  }

  OptionalLong finish(long hash) throws JsonException {
    if (isExhausted()) {
      return OptionalLong.empty();
    }
    if (problem != null) {
      throw problem;
    }
    return OptionalLong.of(hash);
  }
}
