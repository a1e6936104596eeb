package dengine.json;

import dengine.json.ConstructorCode.Instruction;
import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/// Tells which fields a parameter of a constructor may end up in. Class files usually lack the
/// names of parameters, and a type alone would match unrelated fields. Immutable.
final class ParameterFields {

  /// A statement `this.field = ...`.
  ///
  /// @param slots the parameters and variables that it reads
  /// @param length the number of its instructions
  private record Assignment(int field, Set<Integer> slots, int length) {}

  private final List<String> names;
  private final Map<String, List<Instruction>> constructors;

  /// The code of all constructors, including those of superclasses.
  private final List<Instruction> allCode = new ArrayList<>();

  private final Set<Integer> assigned = new HashSet<>();
  private final Set<Integer> fromArguments = new HashSet<>();

  /// @throws IOException if a class file is not available, or not supported
  ParameterFields(Class<?> type, List<Field> fields) throws IOException {
    this.names = fields.stream().map(Field::getName).toList();
    this.constructors = ConstructorCode.bodies(type);
    for (Class<?> it = type; it != null && it != Object.class; it = it.getSuperclass()) {
      ConstructorCode.bodies(it).values().forEach(allCode::addAll);
    }
    for (Assignment assignment : assignments(allCode)) {
      assigned.add(assignment.field);
      if (!assignment.slots.isEmpty()) {
        fromArguments.add(assignment.field);
      }
    }
  }

  /// False if a constructor sets a static field, or reads the clock, chance or the environment.
  boolean areRepeatable() {
    return !Expressions.differsBetweenNodes(allCode)
        && allCode.stream().noneMatch(it -> it.opcode() == ConstructorCode.PUTSTATIC);
  }

  /// Whether the code of any constructor assigns this field.
  boolean isAssigned(int field) {
    return assigned.contains(field);
  }

  /// The fields that a constructor computes from this parameter, the simplest first. Those that
  /// depend on other parameters too count only if it has no field of its own.
  List<Integer> direct(MethodType constructor, int parameter) {
    int slot = 1;
    for (Class<?> before : constructor.parameterList().subList(0, parameter)) {
      slot += before == long.class || before == double.class ? 2 : 1;
    }
    int loaded = slot;
    List<Assignment> uses =
        assignments(constructor).stream().filter(it -> it.slots.contains(loaded)).toList();
    boolean hasOwnField = uses.stream().anyMatch(it -> it.slots.size() == 1);
    return uses.stream()
        .filter(it -> !hasOwnField || it.slots.size() == 1)
        .sorted(Comparator.comparingInt(Assignment::length))
        .map(Assignment::field)
        .toList();
  }

  /// The fields that a constructor may set from its arguments through another one, or a method.
  List<Integer> indirect(MethodType constructor) {
    List<Integer> own = assignments(constructor).stream().map(Assignment::field).toList();
    return IntStream.range(0, names.size())
        .filter(i -> !own.contains(i) && (fromArguments.contains(i) || !isAssigned(i)))
        .boxed()
        .sorted(Comparator.comparing(i -> !isAssigned(i)))
        .toList();
  }

  private List<Assignment> assignments(MethodType constructor) {
    return assignments(constructors.getOrDefault(constructor.descriptorString(), List.of()));
  }

  private List<Assignment> assignments(List<Instruction> code) {
    List<Assignment> found = new ArrayList<>();
    Set<Integer> slots = new HashSet<>();
    int start = 0;
    for (int at = 0; at < code.size(); at++) {
      Object operand = code.get(at).operand();
      if (operand instanceof ConstructorCode.Local local && local.slot() == 0) {
        slots.clear();
        start = at;
      } else if (operand instanceof ConstructorCode.Local local) {
        slots.add(local.slot());
      } else if (code.get(at).opcode() == ConstructorCode.PUTFIELD
          && operand instanceof ConstructorCode.Member field
          && names.contains(field.name())) {
        found.add(new Assignment(names.indexOf(field.name()), Set.copyOf(slots), at - start));
      }
    }
    return found;
  }
}
