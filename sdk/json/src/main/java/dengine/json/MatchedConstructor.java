package dengine.json;

import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Calls one constructor with the values that a snapshot has for an object. Immutable.
///
/// A stored value matches a parameter if the constructor puts that argument into the same field.
/// [ParameterFields] names the candidates, and the new object shows whether they were right.
final class MatchedConstructor {
  /// Enough for four parameters of one type that are passed on to a superclass, in any order.
  private static final int MAX_MATCHINGS = 24;

  /// Stands for the field of a parameter that gets its default value in Kotlin.
  private static final int DEFAULT = -1;

  private final Constructor<?> constructor;
  private final Members access;
  private final ParameterFields fields;

  /// Without the bit mask and the marker that Kotlin adds for default values.
  private final MethodType signature;

  /// The bits of the parameters that have default values.
  private final Set<Integer> defaults;

  private final List<List<Integer>> direct;
  private final List<Integer> indirect;

  MatchedConstructor(Constructor<?> constructor, Members access, ParameterFields fields) {
    this.constructor = constructor;
    this.access = access;
    this.fields = fields;
    MethodType all = MethodType.methodType(void.class, constructor.getParameterTypes());
    boolean hasMask = DataClass.takesOneMask(constructor);
    MethodType declared =
        hasMask ? all.dropParameterTypes(all.parameterCount() - 2, all.parameterCount()) : all;
    var byBit =
        hasMask
            ? DefaultArguments.assignments(constructor.getDeclaringClass(), all.descriptorString())
            : null;
    this.signature = declared;
    this.defaults = byBit == null ? Set.of() : byBit.keySet();
    this.direct =
        IntStream.range(0, declared.parameterCount())
            .mapToObj(i -> fields.direct(declared, i))
            .toList();
    this.indirect = fields.indirect(declared);
  }

  /// The ways in which the parameters may match: each lists the field of every parameter.
  List<List<Integer>> matchings(StoredObject stored) {
    List<List<Integer>> matchings = List.of(List.of());
    for (int i = 0; i < direct.size(); i++) {
      List<Integer> candidates = candidates(stored, i);
      List<List<Integer>> longer = new ArrayList<>();
      for (List<Integer> start : matchings) {
        for (int field : candidates) {
          if (longer.size() < MAX_MATCHINGS && (field == DEFAULT || !start.contains(field))) {
            List<Integer> matching = new ArrayList<>(start);
            matching.add(field);
            longer.add(matching);
          }
        }
      }
      matchings = longer;
    }
    return matchings;
  }

  private List<Integer> candidates(StoredObject stored, int parameter) {
    List<Integer> found = new ArrayList<>(direct.get(parameter));
    found.removeIf(field -> !stored.has(field));
    boolean isNew = found.isEmpty();
    if (isNew) {
      found.addAll(indirect);
      // An empty field that no constructor assigns would seem to match any parameter.
      found.removeIf(i -> !stored.has(i) || (!fields.isAssigned(i) && stored.isEmpty(i)));
    }
    found.removeIf(field -> !fits(stored.values()[field], parameter));
    if (isNew && defaults.contains(1 << parameter)) {
      found.add(direct.get(parameter).isEmpty() ? found.size() : 0, DEFAULT);
    }
    return found;
  }

  private boolean fits(@Nullable Object value, int parameter) {
    return value == null
        ? !signature.parameterType(parameter).isPrimitive()
        : signature.wrap().parameterType(parameter).isInstance(narrowed(value, parameter));
  }

  /// A `long` field may come from an `int`. A value that is too large then fails to match.
  private @Nullable Object narrowed(@Nullable Object value, int parameter) {
    return signature.parameterType(parameter) == int.class && value instanceof Long number
        ? (Object) number.intValue()
        : value;
  }

  /// The fields of a new object; null if the values do not match, or the constructor rejects them.
  @Nullable Object @Nullable [] call(StoredObject stored, List<Integer> matching) {
    try {
      @Nullable Object[] created = access.get(constructor.newInstance(arguments(stored, matching)));
      for (int field : matching) {
        if (field != DEFAULT && !stored.areEqual(field, created[field], stored.values()[field])) {
          return null;
        }
      }
      return created;
    } catch (ReflectiveOperationException | IOException | RuntimeException rejected) {
      return null;
    }
  }

  private @Nullable Object[] arguments(StoredObject stored, List<Integer> matching)
      throws IOException {
    @Nullable Object[] arguments = new Object[constructor.getParameterCount()];
    int mask = 0;
    for (int i = 0; i < matching.size(); i++) {
      if (matching.get(i) == DEFAULT) {
        mask |= 1 << i;
        arguments[i] = Array.get(Array.newInstance(signature.parameterType(i), 1), 0);
      } else {
        arguments[i] = narrowed(stored.copyOf(matching.get(i)), i);
      }
    }
    if (arguments.length > matching.size()) {
      arguments[matching.size()] = mask;
    }
    return arguments;
  }
}
