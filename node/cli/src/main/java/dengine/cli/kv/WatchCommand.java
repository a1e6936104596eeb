package dengine.cli.kv;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.DEngineException;
import dengine.api.KeyRange;
import dengine.api.Scan;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.SignalHandling;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "watch",
    description = {
      "Print each committed change to a key until interrupted.",
      "Resumes on another node if the current one fails. Exit code 1: the watch"
          + " cannot resume without missing changes; the last line gives the revision up to"
          + " which the output is complete."
    })
public final class WatchCommand extends ClusterCommand {

  /// Longest time that the output waits for a mere hint.
  private static final Duration HINT_TIMEOUT = Duration.ofSeconds(1);

  @Mixin FormatOptions format = new FormatOptions();

  @Option(names = "--prefix", description = "Watch all keys with the prefix KEY.")
  boolean prefix;

  @Option(
      names = "--end",
      paramLabel = "KEY",
      description = "Watch the range from the KEY argument up to, but not including, this key.")
  @Nullable String end;

  @Option(
      names = "--from",
      paramLabel = "REVISION",
      description =
          "Start at this revision, if it is still in the history. For a future revision,"
              + " wait until it is reached.")
  long from;

  @Option(
      names = "--prev",
      description =
          "Also print the previous value of each key. Nodes keep previous values only while a watch"
              + " asks for them.")
  boolean previous;

  @Option(
      names = {"-n", "--count"},
      paramLabel = "N",
      description = "Exit after this many changes.")
  long count;

  @Option(
      names = "--progress",
      description =
          "Also print progress notifications: revisions up to which there were no further"
              + " changes.")
  boolean progress;

  @Parameters(paramLabel = "KEY", description = "The key, or with --prefix the prefix.")
  String key = "";

  @Override
  public Integer call() {
    if (prefix && end != null) {
      throw CommandException.usage("use --prefix or --end, not both");
    }
    return SignalHandling.flushing(context, () -> cluster.withClient(context, this::print));
  }

  private Watch begin(Client client, Bytes wanted, WatchOptions options) {
    if (end != null) {
      return client.watchRange(KeyRange.of(wanted, format.encoding.decode(end)), options);
    }
    return prefix ? client.watchPrefix(wanted, options) : client.watch(wanted, options);
  }

  private int print(Client client) {
    Bytes wanted = format.encoding.decode(key);
    WatchOptions options = WatchOptions.DEFAULT.from(from);
    WatchOptions asked = previous ? options.withPreviousValues() : options;
    try (Watch watch = begin(client, wanted, asked)) {
      if (from > 0) {
        hintAtFutureRevision(client, wanted);
      }
      long printed = 0;
      for (WatchEvent event : watch) {
        printed += print(event);
        if (event instanceof WatchEvent.Canceled last) {
          context.report(last.message());
          return ExitCode.NEGATIVE;
        }
        // Flushes the output. It fails when the reader of a pipe has ended, as in `| head`.
        if (context.out().checkError() || (count > 0 && printed >= count)) {
          return ExitCode.OK;
        }
      }
    }
    return ExitCode.OK;
  }

  /// Prints a hint if `--from` is a future revision: that is permitted, but usually a mistake.
  private void hintAtFutureRevision(Client client, Bytes wanted) {
    long newest;
    try {
      Client hurried = client.withDeadline(HINT_TIMEOUT);
      newest = hurried.scan(Scan.prefix(wanted).limit(1)).revision();
    } catch (DEngineException unknown) {
      return; // the watch has started and does not depend on this
    }
    if (from > newest + 1) {
      context.report(
          "the newest revision is "
              + newest
              + "; waiting for revision "
              + from
              + "; earlier changes are not printed");
    }
  }

  /// @return the number of changes printed, 0 or 1
  private int print(WatchEvent event) {
    switch (event) {
      case WatchEvent.Change change -> {
        print(change);
        return 1;
      }
      case WatchEvent.Progress(long revision) -> {
        if (progress) {
          line("progress", revision, Json.object("type", "progress", "revision", revision));
        }
      }
      case WatchEvent.Canceled last ->
          line(
              "canceled",
              last.revision(),
              Json.object(
                  "type", "canceled",
                  "revision", last.revision(),
                  "reason", last.reason().name(),
                  "oldest_revision", last.oldest()));
    }
    return 0;
  }

  private void print(WatchEvent.Change change) {
    String type =
        switch (change) {
          case WatchEvent.Put _ -> "put";
          case WatchEvent.Delete gone -> gone.expired() ? "expired" : "delete";
        };
    Map<String, @Nullable Object> object = Json.object("type", type, "revision", change.revision());
    format.putBytes(object, "key", change.key());
    StringBuilder text = new StringBuilder(format.encoding.cell(change.key()));
    if (change instanceof WatchEvent.Put put) {
      format.putBytes(object, "value", put.value());
      text.append("  ").append(format.encoding.cell(put.value()));
    }
    change
        .previous()
        .ifPresent(
            before -> {
              format.putBytes(object, "previous", before);
              text.append("  (was ").append(format.encoding.cell(before)).append(')');
            });
    switch (format.outputOr(OutputFormat.TABLE)) {
      case TABLE -> line(type, change.revision(), text);
      case JSON -> context.out().println(Json.of(object));
      case VALUE -> {
        if (change instanceof WatchEvent.Put put) {
          format.printValue(context, put.value());
        }
      }
    }
  }

  private void line(String type, long revision, Map<String, @Nullable Object> json) {
    switch (format.outputOr(OutputFormat.TABLE)) {
      case TABLE -> line(type, revision, "");
      case JSON -> context.out().println(Json.of(json));
      case VALUE -> {}
    }
  }

  private void line(String type, long revision, CharSequence rest) {
    context.out().println("%-8s %d  %s".formatted(type, revision, rest).stripTrailing());
  }
}
