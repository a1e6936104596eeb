package dengine.cli.recipes;

import dengine.api.Client;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.SignalHandling;
import dengine.recipes.Contender;
import dengine.recipes.LeaderElection;
import dengine.recipes.Leadership;
import dengine.recipes.PrefixCache;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "elect",
    description = {
      "Run a program while this process leads a group of your own.",
      "Options come before NAME. Waits until it leads; otherwise like 'lock'. With --observe,"
          + " prints what each leader says of itself until interrupted, and an empty line while"
          + " there is none."
    })
public final class ElectCommand extends ClusterCommand {

  @Mixin HoldOptions hold = new HoldOptions();
  @Mixin ListOptions list = new ListOptions();

  @Option(names = "--observe", description = "Only print who leads, now and after each change.")
  boolean observe;

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "NAME",
      description = "The name of the group.")
  @Nullable String givenName;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "What the others are told of this leader, such as an address.")
  @Nullable String value;

  @Parameters(
      index = "2..*",
      arity = "0..*",
      paramLabel = "PROGRAM",
      description = "The program and its arguments.")
  List<String> program = new ArrayList<>();

  @Override
  public Integer call() {
    if (list.requested) {
      if (value != null || observe) {
        throw CommandException.usage(
            "--list takes neither VALUE nor --observe; options come before the name");
      }
      return list.print(context, cluster, Contender.ELECTIONS, givenName);
    }
    String name = list.requireName(givenName);
    if (observe) {
      return SignalHandling.flushing(
          context, () -> cluster.withClient(context, client -> print(client, name)));
    }
    String said = value;
    if ("--list".equals(said) || "--observe".equals(said)) {
      throw CommandException.usage(said + " is not a VALUE; options come before the name");
    }
    if (said == null) {
      throw CommandException.usage("VALUE is missing; --observe only looks");
    }
    HeldProgram held =
        new HeldProgram(context, "the leadership of \"" + name + '"', program, hold.grace());
    return held.run(
        cluster,
        client -> {
          LeaderElection election =
              LeaderElection.of(client, name).withTimeToLive(hold.timeToLive());
          return hold.longestWait()
              .map(longest -> campaign(election, said, longest))
              .orElseGet(() -> Optional.of(election.campaign(said)));
        });
  }

  /// A campaign also returns empty if the cluster does not respond. Looking up the leader reports
  /// that.
  private static Optional<Leadership> campaign(
      LeaderElection election, String value, Duration wait) {
    return election
        .campaign(value, wait)
        .or(
            () ->
                election.leader().isPresent()
                    ? Optional.empty()
                    : election.campaign(value, Duration.ZERO));
  }

  private int print(Client client, String name) {
    CountDownLatch closed = new CountDownLatch(1);
    try (PrefixCache _ =
        LeaderElection.of(client, name)
            .observe(
                leader -> {
                  context.out().println(leader.orElse(""));
                  if (context.out().checkError()) {
                    closed.countDown(); // the reader of the pipe has ended
                  }
                })) {
      closed.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return ExitCode.OK;
  }
}
