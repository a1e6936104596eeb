package dengine.json;

import dengine.json.ClassFile.Link;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Reads from a class file which expression the constructors assign to a field. Reflection does not
/// show that. The format is that of chapter 6 of the JVM specification.
final class ConstructorCode {
  /// @param operand a number, a string, a [Member], a [ClassName] or a [Local]; otherwise null
  record Instruction(int opcode, @Nullable Object operand) {}

  /// A field or a method.
  record Member(String owner, String name, String descriptor) {}

  record ClassName(String name) {}

  /// A parameter or a variable that is loaded. Slot 0 is `this`.
  record Local(int slot) {}

  private interface CodeReader {
    void read(@Nullable Object descriptor, ByteBuffer code, int exceptionTable) throws IOException;
  }

  /// Stands for a value that may differ from one object to the next.
  static final List<Instruction> UNKNOWN = List.of(new Instruction(0, null));

  private static final List<Instruction> UNTOUCHED = List.of();

  static final int BIPUSH = 0x10;
  static final int SIPUSH = 0x11;
  static final int LDC = 0x12;
  static final int LDC_W = 0x13;
  static final int LDC2_W = 0x14;
  static final int DUP = 0x59;
  static final int GETSTATIC = 0xb2;
  static final int PUTSTATIC = 0xb3;
  static final int PUTFIELD = 0xb5;
  static final int INVOKEVIRTUAL = 0xb6;
  static final int INVOKESPECIAL = 0xb7;
  static final int INVOKESTATIC = 0xb8;
  static final int INVOKEINTERFACE = 0xb9;
  static final int ANEWARRAY = 0xbd;
  private static final int ILOAD = 0x15;
  private static final int ILOAD_0 = 0x1a;
  private static final int ALOAD_0 = 0x2a;
  private static final int ALOAD_3 = 0x2d;
  private static final int IAND = 0x7e;
  private static final int IINC = 0x84;
  private static final int IFEQ = 0x99;
  private static final int GOTO = 0xa7;
  private static final int TABLESWITCH = 0xaa;
  private static final int LOOKUPSWITCH = 0xab;
  private static final int RETURN = 0xb1;
  private static final int GETFIELD = 0xb4;
  private static final int WIDE = 0xc4;
  private static final int IFNULL = 0xc6;
  private static final int IFNONNULL = 0xc7;

  /// The length of each instruction, by its opcode; 0 if it varies, or if the instruction is not
  /// supported.
  private static final String LENGTHS =
      "1111111111111111232332222211111111111111111111111111112222211111"
          + "1111111111111111111111111111111111111111111111111111111111111111"
          + "1111311111111111111111111333333333333333000011111133333335532311"
          + "3311043300";

  private final ClassFile file;
  private final ByteBuffer in;
  private final String owner;
  private final @Nullable Object[] pool;

  /// What the constructors leave in the field.
  private final Set<List<Instruction>> values = new HashSet<>();

  private ConstructorCode(Class<?> type) throws IOException {
    this.owner = internalName(type);
    this.file = new ClassFile(type);
    this.in = file.bytes;
    this.pool = file.pool;
  }

  /// The expression that every constructor leaves in a field, which may be inherited; otherwise
  /// [#UNKNOWN]. The methods that a constructor calls are not read.
  ///
  /// @throws IOException if a class file is not available, or not supported
  static List<Instruction> assignedTo(Class<?> type, Field field) throws IOException {
    ConstructorCode file = new ConstructorCode(type);
    file.readConstructors((descriptor, code, end) -> file.readCode(field, code, end));
    Set<List<Instruction>> values = file.values;
    if (values.equals(Set.of(UNTOUCHED)) && type != field.getDeclaringClass()) {
      return assignedTo(Objects.requireNonNull(type.getSuperclass()), field);
    }
    return values.size() == 1 && !values.contains(UNTOUCHED) ? values.iterator().next() : UNKNOWN;
  }

  /// The instructions of each constructor, by its descriptor.
  static Map<String, List<Instruction>> bodies(Class<?> type) throws IOException {
    ConstructorCode file = new ConstructorCode(type);
    Map<String, List<Instruction>> bodies = new HashMap<>();
    file.readConstructors(
        (descriptor, code, end) -> {
          List<Instruction> body = new ArrayList<>();
          for (int at = 0; at < code.limit(); at += length(code, at)) {
            int opcode = Byte.toUnsignedInt(code.get(at));
            body.add(new Instruction(opcode, file.operand(opcode, code, at + 1)));
          }
          bodies.put(String.valueOf(descriptor), body);
        });
    return bodies;
  }

  /// The statements `if ((mask & bit) != 0) ...` of one constructor, with which Kotlin assigns
  /// default arguments: the body of each, by the instruction that loads its bit.
  ///
  /// @throws IOException also if the constructor has other branches
  static Map<Instruction, List<Instruction>> maskedStatements(Class<?> type, String descriptor)
      throws IOException {
    ConstructorCode file = new ConstructorCode(type);
    Map<Instruction, List<Instruction>> bodies = new HashMap<>();
    file.readConstructors(
        (found, code, end) -> {
          if (descriptor.equals(found)) {
            file.readMasked(code, bodies);
          }
        });
    return bodies;
  }

  private void readMasked(ByteBuffer code, Map<Instruction, List<Instruction>> bodies)
      throws IOException {
    List<Instruction> outside = new ArrayList<>();
    List<Instruction> body = new ArrayList<>();
    int bodyEnd = 0;
    for (int at = 0; at < code.limit(); at += length(code, at)) {
      int opcode = Byte.toUnsignedInt(code.get(at));
      int count = outside.size();
      if (at < bodyEnd || opcode == RETURN || farthestJump(code, at) == at) {
        (at < bodyEnd ? body : outside).add(new Instruction(opcode, operand(opcode, code, at + 1)));
      } else if (opcode == IFEQ && count >= 2 && outside.get(count - 1).opcode == IAND) {
        body = new ArrayList<>();
        bodies.put(outside.get(count - 2), body);
        bodyEnd = farthestJump(code, at);
      } else {
        throw new IOException("the constructor has an unexpected branch");
      }
    }
  }

  private static String internalName(Class<?> type) {
    return type.getName().replace('.', '/');
  }

  private void readConstructors(CodeReader reader) throws IOException {
    for (ClassFile.Code method : file.methods) {
      if (method.name().equals("<init>")) {
        reader.read(method.descriptor(), method.instructions(), method.exceptionTable());
      }
    }
  }

  /// @param exceptionTable its position in the class file
  private void readCode(Field field, ByteBuffer code, int exceptionTable) throws IOException {
    List<Instruction> value = UNTOUCHED;
    List<Instruction> sinceThis = new ArrayList<>();
    boolean delegates = false;
    int conditionalUntil = 0;
    for (int at = 0; at < code.limit(); at += length(code, at)) {
      int opcode = Byte.toUnsignedInt(code.get(at));
      Object operand = operand(opcode, code, at + 1);
      if (operand instanceof Member member) {
        delegates |= member.owner.equals(owner) && member.name.equals("<init>");
        if (opcode == PUTFIELD && isField(member, field)) {
          boolean isCertain = at >= conditionalUntil && !isInTryBlock(at, exceptionTable);
          value = isCertain ? List.copyOf(sinceThis) : UNKNOWN;
        } else if (opcode == GETFIELD && isField(member, field)) {
          if (sinceThis.stream().anyMatch(earlier -> earlier.opcode != DUP)) {
            return; // it copies another object, whose value the other constructors have decided
          }
          // The constructor may go on to fill a collection, for example.
          value = Scalars.includes(field.getType()) ? value : UNKNOWN;
        }
      }
      conditionalUntil = Math.max(conditionalUntil, farthestJump(code, at));
      if (opcode == ALOAD_0) {
        sinceThis.clear();
      } else {
        sinceThis.add(new Instruction(opcode, operand));
      }
    }
    if (!delegates || !value.equals(UNTOUCHED)) {
      values.add(value);
    }
  }

  private boolean isField(Member member, Field field) {
    return member.name.equals(field.getName())
        && (member.owner.equals(owner)
            || member.owner.equals(internalName(field.getDeclaringClass())));
  }

  private boolean isInTryBlock(int at, int exceptionTable) {
    for (int i = 0; i < in.getChar(exceptionTable); i++) {
      int entry = exceptionTable + 2 + 8 * i;
      if (at >= in.getChar(entry) && at < in.getChar(entry + 2)) {
        return true;
      }
    }
    return false;
  }

  private static int length(ByteBuffer code, int at) throws IOException {
    int opcode = Byte.toUnsignedInt(code.get(at));
    int table = switchTable(at);
    int length =
        switch (opcode) {
          case TABLESWITCH ->
              table - at + 16 + 4 * (code.getInt(table + 8) - code.getInt(table + 4));
          case LOOKUPSWITCH -> table - at + 8 + 8 * code.getInt(table + 4);
          case WIDE -> Byte.toUnsignedInt(code.get(at + 1)) == IINC ? 6 : 4;
          default -> LENGTHS.charAt(opcode) - '0';
        };
    if (length <= 0) {
      throw new IOException("unsupported opcode " + opcode);
    }
    return length;
  }

  /// The operands of a switch start at the next multiple of four.
  private static int switchTable(int at) {
    return (at + 4) & -4;
  }

  /// The position up to which an instruction may skip the code that follows it.
  private static int farthestJump(ByteBuffer code, int at) throws IOException {
    int opcode = Byte.toUnsignedInt(code.get(at));
    if ((opcode >= IFEQ && opcode <= GOTO) || opcode == IFNULL || opcode == IFNONNULL) {
      return at + code.getShort(at + 1);
    }
    if (opcode == TABLESWITCH || opcode == LOOKUPSWITCH) {
      int farthest = code.getInt(switchTable(at));
      int step = opcode == TABLESWITCH ? 4 : 8;
      for (int target = switchTable(at) + 12; target < at + length(code, at); target += step) {
        farthest = Math.max(farthest, code.getInt(target));
      }
      return at + farthest;
    }
    return opcode == RETURN ? code.limit() : at;
  }

  private @Nullable Object operand(int opcode, ByteBuffer code, int at) {
    if (opcode >= ILOAD && opcode <= ALOAD_3) {
      return new Local(
          opcode < ILOAD_0 ? Byte.toUnsignedInt(code.get(at)) : (opcode - ILOAD_0) % 4);
    }
    return switch (opcode) {
      case BIPUSH -> (int) code.get(at);
      case SIPUSH -> (int) code.getShort(at);
      case LDC -> constant(Byte.toUnsignedInt(code.get(at)));
      case LDC_W,
          LDC2_W,
          GETSTATIC,
          GETFIELD,
          PUTFIELD,
          INVOKEVIRTUAL,
          INVOKESPECIAL,
          INVOKESTATIC,
          INVOKEINTERFACE,
          ANEWARRAY ->
          constant(code.getChar(at));
      default -> null;
    };
  }

  private @Nullable Object constant(int index) {
    if (!(pool[index] instanceof Link link)) {
      return pool[index];
    }
    return switch (link.tag()) {
      case 7 -> new ClassName(text(link.first()));
      case 8 -> text(link.first());
      case 9, 10, 11 ->
          new Member(
              text(link(link.first()).first()),
              text(link(link.second()).first()),
              text(link(link.second()).second()));
      default -> null;
    };
  }

  private Link link(int index) {
    return (Link) Objects.requireNonNull(pool[index]);
  }

  private String text(int index) {
    return (String) Objects.requireNonNull(pool[index]);
  }
}
