package dengine.cli.output;

import dengine.api.Bytes;
import dengine.api.KeyValue;
import dengine.cli.context.CommandContext;
import dengine.cli.context.CommandException;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options `--output` and `--encoding`: how keys and values are read from the command line, and
/// how results are printed.
public final class FormatOptions {

  private static final String VALUE = "VALUE";

  // More than any server accepts. Longer standard input is not a value but a mistake.
  private static final int MAX_VALUE_BYTES = 256 << 20;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table, json or value. Default: value for get, table for all others.")
  @Nullable OutputFormat output;

  @Option(
      names = "--encoding",
      paramLabel = "ENCODING",
      defaultValue = "utf8",
      description =
          "Encoding of keys and values in arguments and output: utf8, hex or base64. Default:"
              + " utf8.")
  public Encoding encoding = Encoding.UTF8;

  /// The output format given on the command line, or the command's default.
  public OutputFormat outputOr(OutputFormat defaultFormat) {
    return output == null ? defaultFormat : output;
  }

  /// Reads the argument for a value: the value itself, or `-` for standard input.
  public Bytes readValue(String argument, CommandContext context) {
    if (!argument.equals("-")) {
      return encoding.decode(argument);
    }
    try {
      byte[] content = context.in().readNBytes(MAX_VALUE_BYTES + 1);
      if (content.length > MAX_VALUE_BYTES) {
        throw CommandException.usage(
            "standard input holds more than " + MAX_VALUE_BYTES + " bytes");
      }
      return Bytes.wrap(content);
    } catch (IOException e) {
      throw CommandException.usage("standard input cannot be read: " + e);
    }
  }

  /// Adds bytes to a JSON object: as `"key"` if they are text, otherwise as `"key_base64"`.
  public void putBytes(Map<String, @Nullable Object> object, String name, Bytes bytes) {
    encoding.put(object, name, bytes);
  }

  /// A JSON object with a key as its first member.
  public Map<String, @Nullable Object> json(Bytes key) {
    Map<String, @Nullable Object> object = Json.object();
    putBytes(object, "key", key);
    return object;
  }

  /// The JSON form of a stored key.
  public Map<String, @Nullable Object> json(KeyValue entry) {
    Map<String, @Nullable Object> object = json(entry.key());
    putBytes(object, "value", entry.value());
    object.put("create_revision", entry.createRevision());
    object.put("mod_revision", entry.modRevision());
    object.put("version", entry.version());
    if (encoding != Encoding.UTF8) {
      // Otherwise 'import' would store the encoded text.
      object.put("encoding", encoding.name().toLowerCase(Locale.ROOT));
    }
    return object;
  }

  /// The JSON form of a stored key without its value.
  private Map<String, @Nullable Object> jsonOfKey(KeyValue entry) {
    Map<String, @Nullable Object> object = json(entry);
    object.remove("value");
    object.remove("value_base64");
    return object;
  }

  /// A table of stored keys that fits the terminal.
  public Table table(List<KeyValue> entries, CommandContext context) {
    Table table = new Table("KEY", VALUE, "REVISION", "VERSION");
    entries.forEach(entry -> table.row(cells(entry).toArray()));
    return table.within(width(context), "KEY", VALUE);
  }

  private List<?> cells(KeyValue entry) {
    return List.of(
        encoding.cell(entry.key()),
        encoding.cell(entry.value()),
        entry.modRevision(),
        entry.version());
  }

  /// A list of stored keys, as a table by default.
  public Listing<KeyValue> listing(CommandContext context, boolean keysOnly) {
    Listing.Layout<KeyValue> layout =
        keysOnly
            ? new Listing.Layout<>(
                new Table("KEY", "REVISION", "VERSION").within(width(context), "KEY"),
                it -> List.of(encoding.cell(it.key()), it.modRevision(), it.version()),
                this::jsonOfKey,
                it -> bare(it.key()))
            : new Listing.Layout<>(
                table(List.of(), context), this::cells, this::json, it -> bare(it.value()));
    return new Listing<>(context, outputOr(OutputFormat.TABLE), layout);
  }

  /// The width of the terminal, which `bin/dengine` passes in `COLUMNS`. Without a terminal there
  /// is no limit: output to a file or to another program must never be cut silently.
  public static int width(CommandContext context) {
    String columns = context.environment().getOrDefault("COLUMNS", "");
    return columns.matches("[1-9][0-9]{0,4}") ? Integer.parseInt(columns) : Integer.MAX_VALUE;
  }

  /// Prints a value: text as a line, other bytes unchanged and without a line end.
  public void printValue(CommandContext context, Bytes value) {
    context.out().writeBytes(bare(value));
  }

  private byte[] bare(Bytes value) {
    return encoding.encode(value).map(Listing::line).orElseGet(value::unsafeArray);
  }

  /// Prints a result that has one bare value, as a table by default.
  public void print(CommandContext context, Table table, Object json, Object value) {
    outputOr(OutputFormat.TABLE).print(context, table, json, List.of(value));
  }

  /// Prints the revision of a write.
  public void printWrite(CommandContext context, Bytes key, long revision) {
    Map<String, @Nullable Object> object = json(key);
    object.put("revision", revision);
    Table table = new Table("KEY", "REVISION").row(encoding.cell(key), revision);
    print(context, table, object, revision);
  }
}
