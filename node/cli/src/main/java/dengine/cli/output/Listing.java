package dengine.cli.output;

import dengine.cli.context.CommandContext;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Prints a list of any length while it is being read. Its JSON is valid only after [#finish], so
/// a list that breaks off does not look complete. Not thread-safe.
public final class Listing<T> {
  /// A shorter list is printed at once, with all its columns aligned, or not at all.
  private static final int BUFFER_BYTES = 256 << 10;

  /// What each format prints for an item.
  ///
  /// @param table has only its header
  /// @param json returns what [Json#of] takes
  /// @param value includes the line end
  public record Layout<T>(
      Table table, Function<T, List<?>> cells, Function<T, ?> json, Function<T, byte[]> value) {}

  private final CommandContext context;
  private final OutputFormat format;
  private final Layout<T> layout;
  private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
  private String opening = "[";
  private long size;

  public Listing(CommandContext context, OutputFormat format, Layout<T> layout) {
    this.context = context;
    this.format = format;
    this.layout = layout;
  }

  /// The number of items to print. Without `--limit`, only a terminal gets a part of the list,
  /// because a script would take that part for the whole.
  ///
  /// @param given the value of `--limit`
  /// @return [Long#MAX_VALUE] for all
  public static long limit(CommandContext context, @Nullable Long given, int onTerminal) {
    if (given == null) {
      return context.isTerminal() ? onTerminal : Long.MAX_VALUE;
    }
    if (given < 1) {
      throw CommandException.usage("--limit " + given + ": permitted: 1 or more");
    }
    return given;
  }

  /// A bare value that is text.
  public static byte[] line(String text) {
    return (text + System.lineSeparator()).getBytes(StandardCharsets.UTF_8);
  }

  /// Makes the JSON an object that starts with these members, followed by the list under `name`.
  /// Call this before [#add].
  public void nestIn(Map<String, @Nullable Object> members, String name) {
    String object = Json.of(members);
    opening = object.substring(0, object.length() - 1) + "," + Json.of(name) + ":[";
  }

  /// Adds the next items.
  public void add(List<T> items) {
    for (T item : items) {
      switch (format) {
        case TABLE -> layout.table.row(layout.cells.apply(item).toArray());
        case JSON -> append((size == 0 ? opening : ",") + Json.of(layout.json.apply(item)));
        case VALUE -> buffer.writeBytes(layout.value.apply(item));
      }
      size++;
      if (buffer.size() + layout.table.characters() >= BUFFER_BYTES) {
        flush();
      }
    }
  }

  /// The number of items so far.
  public long size() {
    return size;
  }

  /// Ends the list.
  public void finish() {
    finishWith("]");
  }

  /// Ends a [nested][#nestIn] list, and its object with these members.
  public void finish(Map<String, @Nullable Object> members) {
    finishWith((members.isEmpty() ? "]" : "],") + Json.of(members).substring(1));
  }

  private void finishWith(String closing) {
    if (format == OutputFormat.JSON) {
      buffer.writeBytes(line(size == 0 ? opening + closing : closing));
    }
    flush();
  }

  private void flush() {
    if (format == OutputFormat.TABLE) {
      append(layout.table.drain());
    }
    context.out().writeBytes(buffer.toByteArray());
    buffer.reset();
    if (context.out().checkError()) {
      // No message, because this is usually `| head`. Main reports a file that cannot be written.
      throw new CommandException(ExitCode.NODE_STOPPED, "");
    }
  }

  private void append(String text) {
    buffer.writeBytes(text.getBytes(StandardCharsets.UTF_8));
  }
}
