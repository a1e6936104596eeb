package dengine.json;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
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
      sample(constructor, values, true, samples);
      sample(constructor, values, false, samples);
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
    boolean isEmpty = hashes.equals(Set.of(0L));
    if (isEmpty || (hashes.size() == 1 && samples.size() > 1)) {
      return samples.get(0)[field];
    }
    throw new JsonException(
            ("the snapshot lacks this field, and its initial value is unknown; give %s a constructor"
                    + " without parameters, which may be private")
                .formatted(type.getName()))
        .in(member.location());
  }

  /// Adds the fields of a new instance to the samples, unless the constructor rejects the
  /// arguments.
  private void sample(
      Constructor<?> constructor,
      @Nullable Object[] stored,
      boolean usesStored,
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
      arguments[i] = argument(parameters[i].getType(), value, usesStored);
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

  /// Never passes a part of the state that the constructor could change.
  private static @Nullable Object argument(
      Class<?> type, @Nullable Object stored, boolean usesStored) {
    ScalarShape scalar = Scalars.of(type);
    Object zero = scalar == null ? null : scalar.zero();
    if (stored == Members.Mark.ABSENT || stored == null) {
      return type.isPrimitive() || (stored != null && !usesStored) ? zero : null;
    }
    if (scalar != null || type.isEnum() || type.isRecord() || DataClass.is(type)) {
      return usesStored || zero == null ? stored : zero;
    }
    return Stream.of(new ArrayList<>(), new LinkedHashSet<>(), new LinkedHashMap<>())
        .filter(type::isInstance)
        .findFirst()
        .orElse(null);
  }
}
