package dengine.json;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Reads from a class file which expressions the constructors assign to the fields. Reflection does
/// not show that. The format is that of chapters 4 and 6 of the JVM specification.
final class ConstructorCode {
  /// @param operand a number, a string, a [Member] or a [ClassName]; otherwise null
  record Instruction(int opcode, @Nullable Object operand) {}

  /// A field or a method.
  record Member(String owner, String name, String descriptor) {}

  record ClassName(String name) {}

  /// An entry of the constant pool that refers to one or two others.
  private record Link(int tag, int first, int second) {}

  /// Stands for an assignment that does not always happen, or that differs between constructors.
  static final List<Instruction> UNKNOWN = List.of(new Instruction(0, null));

  static final int BIPUSH = 0x10;
  static final int SIPUSH = 0x11;
  static final int LDC = 0x12;
  static final int LDC_W = 0x13;
  static final int LDC2_W = 0x14;
  static final int GETSTATIC = 0xb2;
  static final int INVOKESPECIAL = 0xb7;
  static final int INVOKESTATIC = 0xb8;
  private static final int ALOAD_0 = 0x2a;
  private static final int IFEQ = 0x99;
  private static final int GOTO = 0xa7;
  private static final int RETURN = 0xb1;
  private static final int PUTFIELD = 0xb5;
  private static final int IFNULL = 0xc6;
  private static final int IFNONNULL = 0xc7;

  /// The length of each instruction, by its opcode; 0 for those at which reading stops.
  private static final String LENGTHS =
      "1111111111111111232332222211111111111111111111111111112222211111"
          + "1111111111111111111111111111111111111111111111111111111111111111"
          + "1111311111111111111111111333333333333333000011111133333335532311"
          + "3311043300";

  private final ByteBuffer in;
  private final String owner;
  private final @Nullable Object[] pool;

  private ConstructorCode(byte[] bytes, String owner) {
    this.in = ByteBuffer.wrap(bytes).position(8);
    this.owner = owner;
    this.pool = new Object[in.getChar()];
  }

  /// The expression that every constructor assigns to a field.
  ///
  /// @throws IOException if the class file is not available
  static List<Instruction> assignedTo(Class<?> type, String field) throws IOException {
    String owner = type.getName().replace('.', '/');
    try (InputStream file = type.getResourceAsStream("/" + owner + ".class")) {
      if (file == null) {
        throw new IOException("there is no class file for " + owner);
      }
      List<List<Instruction>> all =
          new ConstructorCode(file.readAllBytes(), owner)
              .constructors().stream()
                  .map(assigned -> assigned.getOrDefault(field, UNKNOWN))
                  .distinct()
                  .toList();
      return all.size() == 1 ? all.get(0) : UNKNOWN;
    }
  }

  /// The assignments of each constructor that does not delegate to another one.
  private List<Map<String, List<Instruction>>> constructors() throws IOException {
    readPool();
    skip(6);
    skip(2 * in.getChar()); // the interfaces
    List<Map<String, List<Instruction>>> constructors = new ArrayList<>();
    for (int table = 0; table < 2; table++) { // the fields, and then the methods
      for (int members = in.getChar(); members > 0; members--) {
        skip(2);
        boolean isConstructor = "<init>".equals(pool[in.getChar()]);
        skip(2);
        for (int attributes = in.getChar(); attributes > 0; attributes--) {
          boolean isCode = "Code".equals(pool[in.getChar()]);
          int length = in.getInt();
          if (isConstructor && isCode) {
            int start = in.position();
            readCode(in.slice(start + 8, in.getInt(start + 4)), constructors);
          }
          skip(length);
        }
      }
    }
    return constructors;
  }

  private void readPool() throws IOException {
    for (int i = 1; i < pool.length; i++) {
      int tag = in.get();
      switch (tag) {
        case 1 -> {
          var text = new ByteArrayInputStream(in.array(), in.position(), in.remaining());
          pool[i] = new DataInputStream(text).readUTF();
          skip(in.getChar());
        }
        case 3 -> pool[i] = in.getInt();
        case 4 -> pool[i] = in.getFloat();
        case 5 -> pool[i++] = in.getLong();
        case 6 -> pool[i++] = in.getDouble();
        case 7, 8, 16, 19, 20 -> pool[i] = new Link(tag, in.getChar(), 0);
        case 9, 10, 11, 12, 17, 18 -> pool[i] = new Link(tag, in.getChar(), in.getChar());
        case 15 -> skip(3);
        default -> throw new IOException("unknown kind of constant " + tag);
      }
    }
  }

  private void readCode(ByteBuffer code, List<Map<String, List<Instruction>>> constructors) {
    Map<String, List<Instruction>> assigned = new HashMap<>();
    List<Instruction> sinceThis = new ArrayList<>();
    int skippedUntil = 0;
    for (int at = 0, length = 1; at < code.limit() && length > 0; at += length) {
      int opcode = Byte.toUnsignedInt(code.get(at));
      length = LENGTHS.charAt(opcode) - '0';
      Object operand = operand(opcode, code, at + 1);
      if (operand instanceof Member member && member.owner.equals(owner)) {
        if (member.name.equals("<init>")) {
          return;
        }
        if (opcode == PUTFIELD) {
          assigned.put(member.name, at < skippedUntil ? UNKNOWN : List.copyOf(sinceThis));
        }
      }
      if ((opcode >= IFEQ && opcode <= GOTO) || opcode == IFNULL || opcode == IFNONNULL) {
        skippedUntil = Math.max(skippedUntil, at + code.getShort(at + 1));
      } else if (opcode == RETURN) {
        skippedUntil = code.limit();
      }
      if (opcode == ALOAD_0) {
        sinceThis.clear();
      } else {
        sinceThis.add(new Instruction(opcode, operand));
      }
    }
    constructors.add(assigned);
  }

  private @Nullable Object operand(int opcode, ByteBuffer code, int at) {
    return switch (opcode) {
      case BIPUSH -> (int) code.get(at);
      case SIPUSH -> (int) code.getShort(at);
      case LDC -> constant(Byte.toUnsignedInt(code.get(at)));
      case LDC_W, LDC2_W, GETSTATIC, PUTFIELD, INVOKESPECIAL, INVOKESTATIC ->
          constant(code.getChar(at));
      default -> null;
    };
  }

  private @Nullable Object constant(int index) {
    if (!(pool[index] instanceof Link link)) {
      return pool[index];
    }
    return switch (link.tag) {
      case 7 -> new ClassName(text(link.first));
      case 8 -> text(link.first);
      case 9, 10, 11 ->
          new Member(
              text(link(link.first).first),
              text(link(link.second).first),
              text(link(link.second).second));
      default -> null;
    };
  }

  private Link link(int index) {
    return (Link) Objects.requireNonNull(pool[index]);
  }

  private String text(int index) {
    return (String) Objects.requireNonNull(pool[index]);
  }

  private void skip(int bytes) {
    in.position(in.position() + bytes);
  }
}
