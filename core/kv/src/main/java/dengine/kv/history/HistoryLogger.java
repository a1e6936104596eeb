package dengine.kv.history;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/// Logs why a history got shorter. If one reason occurs too often in a minute, the remaining
/// occurrences are reported in one line after that minute.
///
/// Belongs to the thread that applies entries.
public final class HistoryLogger {

  private static final long WINDOW_MILLIS = 60_000;

  /// Why changes were dropped.
  public enum Reason {
    CLIENT(Level.INFO, 60, "a client compacted the history"),
    RETENTION(Level.INFO, 20, "the leader applied the retention limits of storage.history"),
    LOCAL_RETENTION(
        Level.INFO, 1, "this node applies the retention limits until the cluster is upgraded"),
    LARGE_REVISION(Level.WARNING, 20, "one revision replaced more than the history can hold"),
    NO_SPACE(Level.WARNING, 20, "the history outgrew this node's limit before it was compacted"),
    LARGE_SNAPSHOT(Level.WARNING, 20, "the snapshot has more history than this node can hold"),
    SHORT_SNAPSHOT(Level.WARNING, 20, "the snapshot lacks history that was never compacted"),
    SNAPSHOT(Level.INFO, 20, "the snapshot has no earlier history"),
    DISABLED(Level.WARNING, 20, "the history is turned off on this node");

    private final Level level;
    private final int linesPerWindow;
    private final String detail;

    Reason(Level level, int linesPerWindow, String detail) {
      this.level = level;
      this.linesPerWindow = linesPerWindow;
      this.detail = detail;
    }
  }

  private final Logger log;
  private final Map<Reason, Integer> lines = new EnumMap<>(Reason.class);
  private final Map<Reason, String> postponed = new EnumMap<>(Reason.class);
  private long windowEnd;

  public HistoryLogger(Logger log) {
    this.log = log;
  }

  /// Reports that changes were dropped.
  ///
  /// @param oldest the oldest revision that can still be read
  /// @param limitBytes the limit that was exceeded; 0 if none was
  public void shortened(Reason reason, long oldest, long limitBytes) {
    String fields =
        "oldest_revision=" + oldest + (limitBytes > 0 ? " limit_bytes=" + limitBytes : "");
    if (lines.merge(reason, 1, Integer::sum) <= reason.linesPerWindow) {
      write(reason, fields);
    } else {
      postponed.put(reason, fields);
    }
  }

  /// Advances the cluster time, and writes the postponed lines if their minute is over.
  public void advanceTo(long time) {
    if (time >= windowEnd) {
      windowEnd = time + WINDOW_MILLIS;
      postponed.forEach(this::write);
      postponed.clear();
      lines.clear();
    }
  }

  private void write(Reason reason, String fields) {
    log.log(
        reason.level,
        () ->
            "event=%s %s reason=%s detail=\"%s\""
                .formatted(
                    reason.level == Level.INFO ? "history-compacted" : "history-truncated",
                    fields,
                    reason.name().toLowerCase(Locale.ROOT).replace('_', '-'),
                    reason.detail));
  }
}
