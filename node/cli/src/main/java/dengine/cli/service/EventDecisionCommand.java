package dengine.cli.service;

import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.ServiceToolCalls;
import dengine.proto.v1.FailedEventPage;
import dengine.proto.v1.InterveneRequest;
import dengine.proto.v1.ListFailedEventsRequest;
import dengine.proto.v1.ServiceInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Retries or discards events on which an unordered consumer has failed.
abstract class EventDecisionCommand extends ToolCommand {
  /// A line of the audit log has room for so many ids.
  private static final int IDS_PER_REQUEST = 40;

  @Parameters(index = "0", paramLabel = "SERVICE", description = "The service's name.")
  String service = "";

  @Parameters(index = "1", paramLabel = "CONSUMER", description = "The consumer's name.")
  String consumer = "";

  @Parameters(index = "2..*", paramLabel = "ID", description = "The ids of failed events.")
  List<String> ids = new ArrayList<>();

  @Option(names = "--dead", description = "All dead letters of the consumer.")
  boolean dead;

  @Option(names = "--all", description = "All its failed events, whether they are dead or not.")
  boolean all;

  private long decided;

  /// Sets the request's action, and returns the verb for the output.
  abstract String decide(InterveneRequest.Builder request, InterveneRequest.FailedEvents events);

  /// Whether to go ahead with events that the operator has not named one by one.
  boolean confirm(long count) {
    return true;
  }

  @Override
  int run(ServiceToolCalls tools) {
    if (Stream.of(!ids.isEmpty(), dead, all).filter(chosen -> chosen).count() != 1) {
      throw CommandException.usage("name the events, or use either --dead or --all");
    }
    ServiceInfo info = find(list(tools), service);
    ServiceInfo.Consumer owner = ConsumersCommand.find(info, consumer);
    if (!ids.isEmpty()) {
      decideNamed(tools);
    } else if (confirm(owner.getDeadLetters() + (all ? owner.getRetries() : 0))) {
      decideListed(tools);
    } else {
      return ExitCode.NEGATIVE;
    }
    if (info.getPaused()) {
      context.report("the retries are paused; run `dengine service resume " + service + "`");
    }
    return ExitCode.OK;
  }

  private void decideNamed(ServiceToolCalls tools) {
    List<String> unknown = new ArrayList<>();
    for (List<String> some :
        ids.stream().distinct().gather(Gatherers.windowFixed(IDS_PER_REQUEST)).toList()) {
      unknown.addAll(send(tools, some));
    }
    if (!unknown.isEmpty()) {
      throw new CommandException(
          ExitCode.REJECTED,
          "no failed event has the id %s; see `dengine service failed-events %s %s`"
              .formatted(text(String.join(" or ", unknown)), service, consumer));
    }
  }

  /// An event that is gone by the time of its request has succeeded meanwhile, which is no error.
  private void decideListed(ServiceToolCalls tools) {
    var request =
        ListFailedEventsRequest.newBuilder()
            .setService(service)
            .setConsumer(consumer)
            .setOnlyDead(dead);
    var _ =
        ToolPages.of(tools, request)
            .forEach(
                Long.MAX_VALUE,
                page ->
                    page.stream()
                        .map(FailedEventPage.Event::getId)
                        .gather(Gatherers.windowFixed(IDS_PER_REQUEST))
                        .forEach(some -> send(tools, some)));
    if (decided == 0) {
      context.report("the consumer has no " + (dead ? "dead letters" : "failed events"));
    }
  }

  /// Returns the ids that are not those of failed events.
  private List<String> send(ServiceToolCalls tools, List<String> some) {
    InterveneRequest.Builder request = InterveneRequest.newBuilder().setService(service);
    var events = InterveneRequest.FailedEvents.newBuilder().setConsumer(consumer).addAllIds(some);
    String verb = decide(request, events.build());
    List<String> unknown = tools.intervene(request.build()).getUnknownIdsList();
    for (String id : some) {
      if (!unknown.contains(id)) {
        context.out().println(verb + " " + text(id));
        decided++;
      }
    }
    return unknown;
  }

  @Command(
      name = "retry-event",
      description = {
        "Give failed events to their unordered consumer again now.",
        "A dead letter gets one more attempt."
      })
  static final class Retry extends EventDecisionCommand {
    @Override
    String decide(InterveneRequest.Builder request, InterveneRequest.FailedEvents events) {
      request.setRetryEvents(events);
      return "retrying";
    }
  }

  @Command(
      name = "discard-event",
      description = {
        "Delete failed events, so that their unordered consumer never gets them again.",
        "With --dead or --all, the command asks for confirmation on a terminal.",
        "Exit code 1: it was not confirmed."
      })
  static final class Discard extends EventDecisionCommand {
    @Option(names = "--accept-data-loss", description = "Do not ask for confirmation.")
    boolean accepted;

    @Override
    String decide(InterveneRequest.Builder request, InterveneRequest.FailedEvents events) {
      request.setDiscardEvents(events);
      return "discarded";
    }

    @Override
    boolean confirm(long count) {
      if (accepted) {
        return true;
      }
      String what = dead ? "dead letters" : "failed events";
      context.report("the consumer %s would lose its %s: %d".formatted(consumer, what, count));
      if (isConfirmed(consumer, "confirm")) {
        return true;
      }
      context.report(
          "nothing was changed. To discard them, type the consumer's name at the prompt, or pass"
              + " --accept-data-loss");
      return false;
    }
  }
}
