package dengine.json;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Supplies the fields that a snapshot lacks, for a class without a constructor that has no
/// parameters. Such an object is restored without running its initializers, so a field that a later
/// release has added would be null.
///
/// This class runs the constructors on a throwaway instance, and takes the missing fields from
/// that. It passes the stored values once and neutral ones once, to find out whether a field
/// depends on the arguments. Thread-safe.
final class SkippedInitializers {
  private enum Arguments {
    /// Zeros and empty values.
    NEUTRAL,
    /// The stored values, except for objects that the constructor could change.
    COPIES,
    /// Those objects too, as a last resort.
    STORED
  }

  private final Class<?> type;
  private final List<Field> fields;
  private final Members access;
  private final List<Constructor<?>> constructors;

  SkippedInitializers(Class<?> type, List<Field> fields, Members access) {
    this.type = type;
    this.fields = fields;
    this.access = access;
    List<Constructor<?>> all =
        Stream.of(type.getDeclaredConstructors()).filter(Constructor::trySetAccessible).toList();
    List<Constructor<?>> withDefaults = all.stream().filter(it -> masks(it) > 0).toList();
    this.constructors =
        withDefaults.isEmpty()
            ? all.stream().filter(it -> !it.isSynthetic()).toList()
            : withDefaults;
  }

  /// The number of bit masks with which Kotlin marks the absent arguments of a constructor.
  private static int masks(Constructor<?> constructor) {
    Class<?>[] parameters = constructor.getParameterTypes();
    int count = parameters.length;
    return count > 2
            && parameters[count - 1].getName().equals(DataClass.MARKER)
            && parameters[count - 2] == int.class
        ? (count - 1 + Integer.SIZE) / (Integer.SIZE + 1)
        : 0;
  }

  /// Replaces the absent values.
  void complete(List<ObjectShape.Member> members, @Nullable Object[] values) throws JsonException {
    if (Stream.of(values).noneMatch(value -> value == Members.Mark.ABSENT)) {
      return;
    }
    List<@Nullable Object[]> samples = new ArrayList<>();
    for (Constructor<?> constructor : constructors) {
      sample(constructor, values, Arguments.COPIES, samples);
      sample(constructor, values, Arguments.NEUTRAL, samples);
    }
    for (int i = 0; samples.isEmpty() && i < constructors.size(); i++) {
      sample(constructors.get(i), values, Arguments.STORED, samples);
    }
    for (int i = 0; i < values.length; i++) {
      if (values[i] == Members.Mark.ABSENT) {
        values[i] = initialValue(members.get(i), i, samples);
      }
    }
  }

  private @Nullable Object initialValue(
      ObjectShape.Member member, int field, List<@Nullable Object[]> samples) throws JsonException {
    Set<Long> hashes = new HashSet<>();
    for (@Nullable Object[] sample : samples) {
      hashes.add(new Digest(Dialect.STATE, Long.MAX_VALUE).field(member, sample[field]));
    }
    if (hashes.size() == 1) {
      return samples.get(0)[field];
    }
    throw new JsonException(
            ("the snapshot lacks this field, and its initial value is unknown; give %s a"
                    + " constructor without parameters, which may be private")
                .formatted(type.getName()))
        .in(member.location());
  }

  /// Adds the fields of a new instance to the samples, unless the constructor rejects the
  /// arguments.
  private void sample(
      Constructor<?> constructor,
      @Nullable Object[] stored,
      Arguments kind,
      List<@Nullable Object[]> samples)
      throws JsonException {
    Parameter[] parameters = constructor.getParameters();
    int masks = masks(constructor);
    int count = masks == 0 ? parameters.length : parameters.length - masks - 1;
    @Nullable Object[] arguments = new Object[parameters.length];
    int[] absent = new int[masks];
    Set<Integer> used = new HashSet<>();
    for (int i = 0; i < count; i++) {
      int field = fieldOf(parameters[i], used);
      Object value = field < 0 ? Members.Mark.ABSENT : stored[field];
      if (value == Members.Mark.ABSENT && masks > 0) {
        absent[i / Integer.SIZE] |= 1 << (i % Integer.SIZE);
      }
      arguments[i] = argument(parameters[i].getType(), value, kind);
    }
    for (int i = 0; i < masks; i++) {
      arguments[count + i] = absent[i];
    }
    try {
      samples.add(access.get(constructor.newInstance(arguments)));
    } catch (ReflectiveOperationException rejected) {
      // Another attempt may succeed. Otherwise the missing field is reported.
    }
  }

  /// The field with the parameter's name, or else the next one of its type; -1 if there is none.
  private int fieldOf(Parameter parameter, Set<Integer> used) {
    for (int i = 0; i < fields.size(); i++) {
      Field field = fields.get(i);
      boolean named = !parameter.isNamePresent() || field.getName().equals(parameter.getName());
      if (named && field.getType() == parameter.getType() && used.add(i)) {
        return i;
      }
    }
    return -1;
  }

  private static @Nullable Object argument(Class<?> type, @Nullable Object stored, Arguments kind) {
    boolean isNeutral = kind == Arguments.NEUTRAL;
    ScalarShape scalar = Scalars.of(type);
    Object zero = scalar == null ? null : scalar.zero();
    if (stored == Members.Mark.ABSENT || stored == null) {
      return type.isPrimitive() || (stored != null && kind == Arguments.STORED) ? zero : null;
    }
    if (scalar != null || type.isEnum() || type.isRecord() || DataClass.is(type)) {
      return isNeutral && zero != null ? zero : stored;
    }
    Object copy = null;
    if (stored instanceof Map<?, ?> map) {
      copy = new LinkedHashMap<>(isNeutral ? Map.of() : map);
    } else if (stored instanceof Collection<?> all) {
      Collection<?> elements = isNeutral ? List.of() : all;
      copy = stored instanceof Set ? new LinkedHashSet<>(elements) : new ArrayList<>(elements);
    }
    return type.isInstance(copy) ? copy : kind == Arguments.STORED ? stored : null;
  }
}
