package dengine.cli.service;

import dengine.cli.context.ExitCode;
import dengine.cli.context.ServiceToolCalls;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import dengine.cli.output.Listing;
import dengine.cli.output.OutputOption;
import dengine.cli.output.Table;
import dengine.proto.v1.FailedEventPage;
import dengine.proto.v1.ListFailedEventsRequest;
import dengine.proto.v1.ServiceInfo;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Lists the retries and dead letters of a service.
@Command(
    name = "failed-events",
    description = {
      "List the events on which unordered consumers have failed.",
      "An event is retried for three days, and is then kept as a dead letter."
    })
final class FailedEventsCommand extends ToolCommand {
  @Mixin OutputOption output = new OutputOption();

  @Parameters(index = "0", paramLabel = "SERVICE", description = "The service's name.")
  String service = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "CONSUMER",
      description = "A consumer's name. Default: all consumers.")
  String consumer = "";

  @Option(names = "--dead", description = "Only the dead letters.")
  boolean dead;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "The most events to show. Default: all, or 100 on a terminal.")
  @Nullable Long limit;

  @Override
  int run(ServiceToolCalls tools) {
    long maxEvents = Listing.limit(context, limit, TERMINAL_ITEMS);
    ServiceInfo info = find(list(tools), service);
    if (!consumer.isEmpty()) {
      var _ = ConsumersCommand.find(info, consumer);
    }
    var request =
        ListFailedEventsRequest.newBuilder()
            .setService(service)
            .setConsumer(consumer)
            .setOnlyDead(dead);
    var events = new Listing<>(context, output.format, layout());
    boolean more = ToolPages.of(tools, request).forEach(maxEvents, events::add).isPresent();
    events.finish();
    if (more) {
      context.report("there may be more events; raise --limit");
    }
    if (info.getPaused()) {
      context.report("the retries are paused; run `dengine service resume " + service + "`");
    }
    return ExitCode.OK;
  }

  private Listing.Layout<FailedEventPage.Event> layout() {
    return new Listing.Layout<>(
        new Table("CONSUMER", "ID", "ATTEMPTS", "NEXT ATTEMPT", "ERROR", "EVENT")
            .within(FormatOptions.width(context), "ERROR", "EVENT"),
        event ->
            List.of(
                text(event.getConsumer()),
                text(event.getId()),
                event.getAttempts(),
                event.getDead() ? "dead letter" : time(event.getRetryAtMs()),
                text(event.getError()),
                text(event.getValue())),
        FailedEventsCommand::json,
        event -> Listing.line(text(event.getId())));
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS).toString();
  }

  private static Map<String, @Nullable Object> json(FailedEventPage.Event event) {
    return Json.object(
        "consumer", event.getConsumer(),
        "id", event.getId(),
        "number", event.getNumber(),
        "attempts", event.getAttempts(),
        "error", event.getError(),
        "dead", event.getDead(),
        "failed_at", time(event.getFailedAtMs()),
        "retry_at", event.getDead() ? null : time(event.getRetryAtMs()),
        "value", new Json.Raw(event.getValue()));
  }
}
