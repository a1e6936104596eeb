package dengine.json;

import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Calls one constructor with the values that a snapshot has for an object. Thread-safe.
///
/// A field matches a parameter if the constructor puts that argument into it. Class files usually
/// lack the names of parameters, so fields of the same type are tried in their order, and the new
/// object shows whether they were the right ones.
final class MatchedConstructor {
  /// Enough for five parameters of one type, in any order.
  private static final int MAX_MATCHINGS = 120;

  private final Constructor<?> constructor;
  private final List<Field> fields;
  private final Members access;

  /// The number of bit masks with which Kotlin marks the arguments that get their default values.
  private final int masks;

  /// For each parameter, the fields that it may set.
  private final List<int[]> candidates;

  /// The field of each parameter in the latest call that has succeeded.
  private volatile @Nullable List<Integer> latest;

  /// @param fromArguments the fields that a constructor may compute from its arguments
  MatchedConstructor(
      Constructor<?> constructor, List<Field> fields, Members access, BitSet fromArguments) {
    this.constructor = constructor;
    this.fields = fields;
    this.access = access;
    this.masks = DataClass.masksOf(constructor);
    int count = constructor.getParameterCount() - (masks == 0 ? 0 : masks + 1);
    this.candidates =
        Arrays.stream(constructor.getParameters(), 0, count)
            .map(parameter -> candidatesFor(parameter, fields, fromArguments))
            .toList();
  }

  private static int[] candidatesFor(
      Parameter parameter, List<Field> fields, BitSet fromArguments) {
    int named = fields.stream().map(Field::getName).toList().indexOf(parameter.getName());
    Class<?> taken = boxed(parameter.getType());
    return (named < 0 ? fromArguments.stream() : IntStream.of(named))
        .filter(i -> taken.isAssignableFrom(boxed(fields.get(i).getType())))
        .toArray();
  }

  private static Class<?> boxed(Class<?> type) {
    return MethodType.methodType(type).wrap().returnType();
  }

  /// The fields of a new object; null if no stored values match, or the constructor rejects them.
  @Nullable Object @Nullable [] call(StoredObject stored) {
    List<Integer> known = latest;
    if (known != null) {
      @Nullable Object[] created = call(stored, known);
      if (created != null) {
        return created;
      }
    }
    for (List<Integer> matching : matchings(stored)) {
      @Nullable Object[] created = call(stored, matching);
      if (created != null) {
        latest = matching;
        return created;
      }
    }
    return null;
  }

  private @Nullable Object @Nullable [] call(StoredObject stored, List<Integer> matching) {
    try {
      @Nullable Object[] created = access.get(constructor.newInstance(arguments(stored, matching)));
      for (int field : matching) {
        if (stored.has(field) && !stored.areEqual(field, created[field], stored.values()[field])) {
          return null;
        }
      }
      return created;
    } catch (ReflectiveOperationException | IOException | RuntimeException rejected) {
      return null;
    }
  }

  /// The first ways to give each parameter a field of its own.
  private List<List<Integer>> matchings(StoredObject stored) {
    List<List<Integer>> matchings = List.of(List.of());
    for (int[] possible : candidates) {
      List<List<Integer>> longer = new ArrayList<>();
      for (List<Integer> start : matchings) {
        for (int field : possible) {
          if (longer.size() < MAX_MATCHINGS
              && !start.contains(field)
              && (stored.has(field) || masks > 0)) {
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

  private @Nullable Object[] arguments(StoredObject stored, List<Integer> matching)
      throws IOException {
    @Nullable Object[] arguments = new Object[constructor.getParameterCount()];
    int[] absent = new int[masks];
    for (int i = 0; i < matching.size(); i++) {
      int field = matching.get(i);
      if (stored.has(field) || masks == 0) {
        arguments[i] = stored.copyOf(field);
      } else {
        absent[i / Integer.SIZE] |= 1 << (i % Integer.SIZE);
        arguments[i] = Array.get(Array.newInstance(fields.get(field).getType(), 1), 0);
      }
    }
    for (int i = 0; i < masks; i++) {
      arguments[matching.size() + i] = absent[i];
    }
    return arguments;
  }
}
