package dengine.machine.session;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// A submitted command as it is stored in the log: `magic:2 tag:4 requiredVersion:4 session:8
/// number:8 oldestPending:8 since:8 payload`.
///
/// @param tag see [MachineName#tag]
/// @param requiredVersion of the state machine. It is stored so that a leader need not decode the
///     command
/// @param session the random id of the submitting process
/// @param number counts the session's commands from 1; the same in every copy
/// @param oldestPending the lowest number that the submitter still waits for
/// @param since a log index up to which no copy of this command was applied
/// @param isPack whether the payload is `(length:2 command)...`, see [Packer]
public record Envelope(
    int tag,
    int requiredVersion,
    long session,
    long number,
    long oldestPending,
    long since,
    boolean isPack) {

  /// The size of everything before the payload.
  public static final int BYTES = 42;

  /// No command of the key-value store begins with the first byte. The second is the format.
  private static final short MAGIC = (short) 0xd701;

  private static final short PACK_MAGIC = (short) 0xd702;

  // Every node reads each envelope several times, and a ByteBuffer would be allocated each time.
  private static final VarHandle SHORTS = view(short[].class);
  private static final VarHandle INTS = view(int[].class);
  private static final VarHandle LONGS = view(long[].class);

  private static VarHandle view(Class<?> type) {
    return MethodHandles.byteArrayViewVarHandle(type, ByteOrder.BIG_ENDIAN);
  }

  /// Whether a command in the log has an envelope.
  public static boolean isIn(byte[] command) {
    short magic = command.length >= BYTES ? (short) SHORTS.get(command, 0) : 0;
    return magic == MAGIC || magic == PACK_MAGIC;
  }

  /// Reads the envelope of a command.
  ///
  /// @throws IllegalArgumentException if it has none
  public static Envelope of(byte[] command) {
    if (!isIn(command)) {
      throw new IllegalArgumentException("the command was not submitted through a Replica");
    }
    return new Envelope(
        (int) INTS.get(command, 2),
        (int) INTS.get(command, 6),
        (long) LONGS.get(command, 10),
        (long) LONGS.get(command, 18),
        (long) LONGS.get(command, 26),
        (long) LONGS.get(command, 34),
        (short) SHORTS.get(command, 0) == PACK_MAGIC);
  }

  /// The bytes after the envelope, which are the application's command unless they are a pack.
  static byte[] payload(byte[] command) {
    return Arrays.copyOfRange(command, BYTES, command.length);
  }

  /// The application's commands in a log entry that has an envelope: one, unless it is a pack.
  public static List<byte[]> commands(byte[] entry) {
    if ((short) SHORTS.get(entry, 0) != PACK_MAGIC) {
      return List.of(payload(entry));
    }
    List<byte[]> commands = new ArrayList<>(Packer.MAX_COMMANDS);
    for (ByteBuffer in = ByteBuffer.wrap(entry).position(BYTES); in.hasRemaining(); ) {
      byte[] command = new byte[in.getChar()];
      in.get(command);
      commands.add(command);
    }
    return commands;
  }

  /// The payload of a pack.
  static byte[] pack(List<byte[]> commands) {
    ByteBuffer out =
        ByteBuffer.allocate(commands.stream().mapToInt(it -> Character.BYTES + it.length).sum());
    commands.forEach(command -> out.putChar((char) command.length).put(command));
    return out.array();
  }

  /// Writes this envelope over the first [#BYTES] of a command.
  public void writeInto(byte[] command) {
    SHORTS.set(command, 0, isPack ? PACK_MAGIC : MAGIC);
    INTS.set(command, 2, tag);
    INTS.set(command, 6, requiredVersion);
    LONGS.set(command, 10, session);
    LONGS.set(command, 18, number);
    LONGS.set(command, 26, oldestPending);
    LONGS.set(command, 34, since);
  }

  Ticket ticket() {
    return new Ticket(session, number, oldestPending, since);
  }

  Envelope withSince(long index) {
    return new Envelope(tag, requiredVersion, session, number, oldestPending, index, isPack);
  }
}
