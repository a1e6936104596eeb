package dengine.json;

import dengine.json.ConstructorCode.Instruction;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the initial values of the fields that a stored object lacks, by creating a throwaway
// object
/// from the fields that it has. A value counts if every constructor that matches gives it, and
// gives
/// it twice. Thread-safe.
final class ConstructedValues {
  private final Members access;
  private final List<MatchedConstructor> constructors;

  /// The fields whose value depends on the clock, on chance or on the process.
  private final Set<Integer> varying = ConcurrentHashMap.newKeySet();

  /// The constructors that have been called before and after a tick of the clock.
  private final Set<MatchedConstructor> timed = ConcurrentHashMap.newKeySet();

  ConstructedValues(Class<?> type, List<Field> fields, Members access) {
    this.access = access;
    BitSet fromArguments = new BitSet();
    for (int i = 0; i < fields.size(); i++) {
      List<Instruction> code = assignedTo(type, fields.get(i));
      // Any other field keeps its value whatever the arguments are, so it would seem to match.
      fromArguments.set(i, ConstructorCode.mayUseArguments(code));
      if (Expressions.differsBetweenNodes(code)) {
        varying.add(i);
      }
    }
    this.constructors =
        Stream.of(type.getDeclaredConstructors())
            .filter(it -> !it.isSynthetic() || DataClass.masksOf(it) > 0)
            .filter(ModuleAccess::tryOpen)
            .map(it -> new MatchedConstructor(it, fields, access, fromArguments))
            .toList();
  }

  private static List<Instruction> assignedTo(Class<?> type, Field field) {
    try {
      return ConstructorCode.assignedTo(type, field);
    } catch (IOException | RuntimeException unreadable) {
      return ConstructorCode.UNKNOWN;
    }
  }

  /// The value of each field that the object lacks; [Members.Mark#ABSENT] if it is not known.
  @Nullable Object[] of(StoredObject stored) {
    List<@Nullable Object[]> samples = new ArrayList<>();
    for (MatchedConstructor constructor : constructors) {
      @Nullable Object[] sample = constructor.call(stored);
      if (sample != null && repeat(constructor, stored, sample)) {
        samples.add(sample);
      }
    }
    @Nullable Object[] values = access.absent();
    for (int i = 0; i < values.length && !samples.isEmpty(); i++) {
      int field = i;
      Object value = samples.get(0)[field];
      if (!stored.has(field)
          && !varying.contains(field)
          && samples.stream().allMatch(other -> stored.areEqual(field, value, other[field]))) {
        values[field] = value;
      }
    }
    return values;
  }

  /// Calls a constructor again, and notes the fields that differ. Returns false if that call fails.
  private boolean repeat(
      MatchedConstructor constructor, StoredObject stored, @Nullable Object[] first) {
    if (!timed.contains(constructor)) {
      Expressions.awaitClockTick();
    }
    @Nullable Object[] second = constructor.call(stored);
    if (second == null) {
      return false;
    }
    for (int i = 0; i < first.length; i++) {
      if (!stored.areEqual(i, first[i], second[i])) {
        varying.add(i);
      }
    }
    timed.add(constructor);
    return true;
  }
}
