package dengine.kv;

/// The memory that one answer may take. It follows the heap, so it differs between nodes: it may
/// decide what a caller is told, never what a command does.
public final class AnswerMemory {

  /// What the objects around a key and its value take, until they are encoded.
  public static final int ENTRY_BYTES = 320;

  /// Most bytes of the keys and values of one answer, each with [#ENTRY_BYTES] more.
  public static final long MOST = Math.max(4 << 20, Runtime.getRuntime().maxMemory() / 16);

  private AnswerMemory() {}
}
