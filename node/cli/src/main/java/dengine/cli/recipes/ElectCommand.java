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
      "Campaign in a leader election, and run a program while this process is the leader.",
      "Options come before NAME. Waits until it is elected, and then behaves like"
          + " 'lock'. With --observe, prints each leader's VALUE until interrupted, and an"
          + " empty line when there is no leader."
    })
public final class ElectCommand extends ClusterCommand {

  @Mixin HoldOptions hold = new HoldOptions();
  @Mixin ListOptions list = new ListOptions();

  @Option(
      names = "--observe",
      description = "Print the current leader and every change of leader, without campaigning.")
  boolean observe;

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "NAME",
      description = "The name of the election.")
  @Nullable String givenName;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "The value to publish while this process is the leader, such as its address.")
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
      throw CommandException.usage(
          "VALUE is missing; use --observe to watch the election without campaigning");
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
