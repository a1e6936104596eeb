package dengine.json;

import dengine.json.ConstructorCode.Instruction;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Supplies the fields that a snapshot lacks, for a class without a constructor that has no
/// parameters. Such an object is restored without running its initializers, so a field that a later
/// release has added would be null here, but not on a node that creates the object from the log.
///
/// The values come from a constructor that takes stored values; see [ConstructedValues]. Failing
/// that, this class evaluates the field's own initializer, if that uses neither the arguments nor
/// the object, and gives the same value twice. Thread-safe.
final class SkippedInitializers {

  private final Class<?> type;
  private final List<Field> fields;
  private final Members access;
  private final @Nullable DataClass withDefaults;
  private final Map<Field, List<Instruction>> initializers = new ConcurrentHashMap<>();

  /// Created on first use, because most snapshots lack no field.
  private volatile @Nullable ConstructedValues constructed;

  SkippedInitializers(Class<?> type, List<Field> fields, Members access) {
    this.type = type;
    this.fields = fields;
    this.access = access;
    this.withDefaults = DataClass.withDefaults(type, fields);
  }

  /// Replaces the absent values that are known, and reports the others.
  void complete(StoredObject stored, JsonInput in) throws JsonException {
    @Nullable Object[] values = stored.values();
    if (isIncomplete(values)) {
      fill(values, defaultArguments(values));
    }
    if (!isIncomplete(values)) {
      return;
    }
    ConstructedValues.Sample sample = constructed().of(stored);
    for (int i = 0; i < values.length; i++) {
      if (stored.has(i)) {
        continue;
      }
      ObjectShape.Member member = stored.members().get(i);
      Object constant = initialValue(fields.get(i), member);
      values[i] = sample.values()[i] == Members.Mark.ABSENT ? constant : sample.values()[i];
      if (!stored.has(i)) {
        in.listener.leftEmpty(member.location());
      } else if (constant == Members.Mark.ABSENT
          && sample.hasMutableArguments()
          && values[i] != null) {
        in.listener.computed(member.location());
      }
    }
  }

  private static boolean isIncomplete(@Nullable Object[] values) {
    return Arrays.asList(values).contains(Members.Mark.ABSENT);
  }

  private static void fill(@Nullable Object[] values, @Nullable Object[] initial) {
    for (int i = 0; i < values.length; i++) {
      values[i] = values[i] == Members.Mark.ABSENT ? initial[i] : values[i];
    }
  }

  private ConstructedValues constructed() {
    ConstructedValues known = constructed;
    if (known == null) {
      known = new ConstructedValues(type, fields, access);
      constructed = known;
    }
    return known;
  }

  /// The properties of a Kotlin data class are the arguments of its constructor, so that can run.
  private @Nullable Object[] defaultArguments(@Nullable Object[] stored) throws JsonException {
    try {
      return withDefaults == null ? access.absent() : access.get(withDefaults.create(stored));
    } catch (ReflectiveOperationException rejected) {
      return access.absent();
    }
  }

  private @Nullable Object initialValue(Field field, ObjectShape.Member member) {
    return evaluate(
        initializers.computeIfAbsent(field, unused -> initializer(field, member)), field, true);
  }

  private @Nullable Object evaluate(List<Instruction> code, Field field, boolean callsMethods) {
    return new Expressions(type, callsMethods).evaluate(code, field.getType());
  }

  private List<Instruction> initializer(Field field, ObjectShape.Member member) {
    try {
      List<Instruction> code = ConstructorCode.assignedTo(type, field);
      if (evaluate(code, field, false) != Members.Mark.ABSENT) {
        return code;
      }
      Object first = evaluate(code, field, true);
      if (first == Members.Mark.ABSENT) {
        return ConstructorCode.UNKNOWN;
      }
      Expressions.awaitClockTick();
      boolean repeats = digest(member, first) == digest(member, evaluate(code, field, true));
      return repeats ? code : ConstructorCode.UNKNOWN;
    } catch (IOException | RuntimeException unreadable) {
      return ConstructorCode.UNKNOWN;
    }
  }

  private static long digest(ObjectShape.Member member, @Nullable Object value)
      throws JsonException {
    return new Digest(Dialect.STATE, Long.MAX_VALUE).field(member, value);
  }
}
