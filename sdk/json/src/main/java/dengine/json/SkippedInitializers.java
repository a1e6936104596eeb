package dengine.json;

import dengine.json.ConstructorCode.ClassName;
import dengine.json.ConstructorCode.Instruction;
import dengine.json.ConstructorCode.Member;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Supplies the fields that a snapshot lacks, for a class without a constructor that has no
/// parameters. Such an object is restored without running its initializers, so a field that a later
/// release has added would be null here, but not on a node that creates the object from the log.
///
/// The constructors cannot be run, because their arguments are unknown. This class evaluates only
/// the field's own initializer, if that consists of constants. Thread-safe.
final class SkippedInitializers {
  /// The static methods whose result depends only on their arguments.
  private static final Pattern FACTORIES =
      Pattern.compile(
          "java/util/Collections\\.\\w+|(java|kotlin)/.*\\.(of\\w*|\\w+Of|empty\\w*|newKeySet)");

  /// What the instructions from `iconst_m1` to `dconst_1` push.
  private static final List<Object> CONSTANTS =
      List.of(-1, 0, 1, 2, 3, 4, 5, 0L, 1L, 0f, 1f, 2f, 0d, 1d);

  private static final int ICONST_M1 = 0x02;
  private static final int NEW = 0xbb;
  private static final int NEWARRAY = 0xbc;
  private static final int ANEWARRAY = 0xbd;
  private static final int CHECKCAST = 0xc0;

  private final Class<?> type;
  private final List<Field> fields;
  private final Members access;
  private final @Nullable DataClass withDefaults;
  private final Map<Field, List<Instruction>> initializers = new ConcurrentHashMap<>();

  SkippedInitializers(Class<?> type, List<Field> fields, Members access) {
    this.type = type;
    this.fields = fields;
    this.access = access;
    this.withDefaults = DataClass.withDefaults(type, fields);
  }

  /// Replaces the absent values that are known, and reports the others.
  void complete(List<ObjectShape.Member> members, @Nullable Object[] values, JsonInput in)
      throws JsonException {
    @Nullable Object[] defaults = null;
    for (int i = 0; i < values.length; i++) {
      if (values[i] == Members.Mark.ABSENT) {
        defaults = defaults == null ? defaultArguments(values) : defaults;
        values[i] = defaults[i] == Members.Mark.ABSENT ? initialValue(fields.get(i)) : defaults[i];
      }
      if (values[i] == Members.Mark.ABSENT) {
        in.leftEmpty.accept(members.get(i).location());
      }
    }
  }

  /// The properties of a Kotlin data class are the arguments of its constructor, so that can run.
  private @Nullable Object[] defaultArguments(@Nullable Object[] stored) throws JsonException {
    try {
      return withDefaults == null ? access.absent() : access.get(withDefaults.create(stored));
    } catch (ReflectiveOperationException rejected) {
      return access.absent();
    }
  }

  private @Nullable Object initialValue(Field field) {
    List<Instruction> code = initializers.computeIfAbsent(field, this::initializer);
    List<@Nullable Object> stack = new ArrayList<>();
    try {
      for (Instruction instruction : code) {
        if (!execute(instruction, field.getType(), stack)) {
          return Members.Mark.ABSENT;
        }
      }
      return stack.size() == 1 ? narrow(stack.get(0), field.getType()) : Members.Mark.ABSENT;
    } catch (ReflectiveOperationException | RuntimeException unknown) {
      return Members.Mark.ABSENT;
    }
  }

  private List<Instruction> initializer(Field field) {
    try {
      return ConstructorCode.assignedTo(type, field);
    } catch (IOException | RuntimeException unreadable) {
      return ConstructorCode.UNKNOWN;
    }
  }

  /// Returns false for an instruction whose result may not always be the same.
  private boolean execute(Instruction instruction, Class<?> target, List<@Nullable Object> stack)
      throws ReflectiveOperationException {
    int opcode = instruction.opcode();
    if (instruction.operand() instanceof Member member) {
      return use(opcode, member, stack);
    }
    if (instruction.operand() instanceof ClassName literal) {
      return stack.add(load(literal.name()));
    }
    if (opcode == NEWARRAY || opcode == ANEWARRAY) {
      return target.isArray()
          && stack.remove(stack.size() - 1) instanceof Integer length
          && stack.add(Array.newInstance(target.getComponentType(), length));
    }
    if (instruction.operand() != null) {
      return stack.add(instruction.operand());
    }
    if (opcode >= ICONST_M1 && opcode < ICONST_M1 + CONSTANTS.size()) {
      return stack.add(CONSTANTS.get(opcode - ICONST_M1));
    }
    // A new object is pushed when its constructor is called.
    return opcode == NEW || opcode == ConstructorCode.DUP || opcode == CHECKCAST;
  }

  private boolean use(int opcode, Member member, List<@Nullable Object> stack)
      throws ReflectiveOperationException {
    Class<?> owner = load(member.owner());
    if (opcode == ConstructorCode.GETSTATIC) {
      Field constant = owner.getDeclaredField(member.name());
      return Modifier.isFinal(constant.getModifiers())
          && constant.trySetAccessible()
          && stack.add(constant.get(null));
    }
    Class<?>[] parameters =
        MethodType.fromMethodDescriptorString(member.descriptor(), type.getClassLoader())
            .parameterArray();
    @Nullable Object[] arguments = new Object[parameters.length];
    for (int i = parameters.length - 1; i >= 0; i--) {
      arguments[i] = narrow(stack.remove(stack.size() - 1), parameters[i]);
    }
    if (member.name().equals("<init>")) {
      Constructor<?> constructor = owner.getDeclaredConstructor(parameters);
      return constructor.trySetAccessible() && stack.add(constructor.newInstance(arguments));
    }
    return FACTORIES.matcher(member.owner() + "." + member.name()).matches()
        && stack.add(owner.getMethod(member.name(), parameters).invoke(null, arguments));
  }

  private Class<?> load(String name) throws ClassNotFoundException {
    return Class.forName(name.replace('/', '.'), false, type.getClassLoader());
  }

  /// The JVM has the smaller primitive types as `int`.
  private static @Nullable Object narrow(@Nullable Object value, Class<?> type) {
    if (!(value instanceof Integer number)) {
      return value;
    }
    if (type == boolean.class) {
      return number != 0;
    }
    if (type == char.class) {
      return (char) number.intValue();
    }
    if (type == byte.class) {
      return number.byteValue();
    }
    return type == short.class ? (Object) number.shortValue() : number;
  }
}
