package dengine.json;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the initial values of the fields that a stored object lacks, by creating a throwaway
/// object from the fields that it has. A value counts if every constructor that matches gives it,
/// and gives it twice. Thread-safe.
final class ConstructedValues {
  /// Such a collection may keep showing the contents of the throwaway object.
  private static final Pattern VIEWS =
      Pattern.compile(
          "java\\.util\\..*(\\$(Unmodifiable|Synchronized|SubList)|Map\\$(?!KeySetView)).*");

  /// @param values of the fields; [Members.Mark#ABSENT] where a value is not known
  /// @param hasMutableArguments whether a command may have changed what the constructor has got
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Sample(@Nullable Object[] values, boolean hasMutableArguments) {}

  private final List<Field> fields;
  private final Members access;
  private final List<MatchedConstructor> constructors;

  /// The fields whose value has differed between two calls.
  private final Set<Integer> varying = ConcurrentHashMap.newKeySet();

  /// The constructors that have been called before and after a tick of the clock.
  private final Set<MatchedConstructor> timed = ConcurrentHashMap.newKeySet();

  ConstructedValues(Class<?> type, List<Field> fields, Members access) {
    this.fields = fields;
    this.access = access;
    this.constructors = constructorsOf(type, fields, access);
  }

  private static List<MatchedConstructor> constructorsOf(
      Class<?> type, List<Field> fields, Members access) {
    try {
      ParameterFields parameters = new ParameterFields(type, fields);
      return Stream.of(type.getDeclaredConstructors())
          .filter(it -> !it.isSynthetic() || DataClass.takesOneMask(it))
          .filter(it -> parameters.areRepeatable() && ModuleAccess.tryOpen(it))
          .map(it -> new MatchedConstructor(it, access, parameters))
          .toList();
    } catch (IOException | IndexOutOfBoundsException unreadable) {
      return List.of();
    }
  }

  /// The values of the fields that an object lacks.
  Sample of(StoredObject stored) {
    List<Sample> samples = new ArrayList<>();
    constructors.forEach(constructor -> addSample(constructor, stored, samples));
    @Nullable Object[] values = access.absent();
    for (int i = 0; i < values.length && !samples.isEmpty(); i++) {
      int field = i;
      Object value = samples.get(0).values[field];
      if (!stored.has(field)
          && !varying.contains(field)
          && (value == null || !VIEWS.matcher(value.getClass().getName()).matches())
          && samples.stream().allMatch(it -> stored.areEqual(field, value, it.values[field]))) {
        values[field] = value;
      }
    }
    return new Sample(values, samples.stream().anyMatch(Sample::hasMutableArguments));
  }

  private void addSample(
      MatchedConstructor constructor, StoredObject stored, List<Sample> samples) {
    for (List<Integer> matching : constructor.matchings(stored)) {
      @Nullable Object[] first = constructor.call(stored, matching);
      if (first == null) {
        continue;
      }
      if (!timed.contains(constructor)) {
        Expressions.awaitClockTick();
      }
      @Nullable Object[] second = constructor.call(stored, matching);
      if (second != null) {
        for (int i = 0; i < first.length; i++) {
          if (!stored.has(i) && !stored.areEqual(i, first[i], second[i])) {
            varying.add(i);
          }
        }
        timed.add(constructor);
        samples.add(new Sample(first, anyMayChange(stored, matching)));
        return;
      }
    }
  }

  private boolean anyMayChange(StoredObject stored, List<Integer> matching) {
    return IntStream.range(0, fields.size())
        .filter(matching::contains)
        .anyMatch(
            i -> {
              Object value = stored.values()[i];
              return !Modifier.isFinal(fields.get(i).getModifiers())
                  || (value != null && Mutability.mayChange(value));
            });
  }
}
