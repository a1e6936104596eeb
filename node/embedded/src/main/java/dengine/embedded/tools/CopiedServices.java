package dengine.embedded.tools;

import dengine.kv.rows.RowSpace;
import dengine.tables.runner.Header;
import dengine.tables.schema.Schema;
import dengine.tables.state.Keys;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Finds the services among the rows that a restore copies, and can pause them. Not thread-safe.
public final class CopiedServices {
  private final List<String> paused = new ArrayList<>();
  private final List<String> running = new ArrayList<>();

  /// Returns the value that a row has in the copy.
  public byte[] copy(byte[] key, byte[] value, boolean pauses) {
    int start = RowSpace.MARKER.length();
    int end = start;
    while (end < key.length && key[end] != 0) {
      end++;
    }
    if (key.length != end + 2) {
      return value;
    }
    String service = new String(key, start, end - start, StandardCharsets.UTF_8);
    if (key[end + 1] == Keys.SCHEMA && Schema.decode(value).isDropped()) {
      paused.remove(service);
      running.remove(service);
    }
    if (key[end + 1] != Keys.HEADER) {
      return value;
    }
    (pauses || Header.of(value).summary().isPaused() ? paused : running).add(service);
    return pauses ? Header.paused(value) : value;
  }

  /// The services that are paused in the copy.
  public List<String> paused() {
    return List.copyOf(paused);
  }

  /// The services whose timers and consumers will run.
  public List<String> running() {
    return List.copyOf(running);
  }
}
