package dengine.testkit.simulation;

import dengine.engine.identity.Credentials;
import dengine.engine.identity.Gatekeeper;
import dengine.engine.identity.Rejection;
import dengine.raft.Message;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.scenario.EventScheduler;
import dengine.testkit.simulation.scenario.FaultKind;
import dengine.testkit.simulation.scenario.RunParameters;
import dengine.testkit.simulation.scenario.RunPlan;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;

/// Two deployments of three or five nodes with the same names, on one network. A connection leads
/// to the node with the right id, but a test chooses in which deployment. All times are simulated,
/// and in milliseconds.
final class TwinClusters {

  /// Each disables one rule in the nodes of production.
  enum Bug {
    NONE,
    IDENTITY_IS_IGNORED,
    DISK_IS_IGNORED,
    NEW_DISK_IS_NOT_CONFIRMED,
    COPY_IS_NOT_CHALLENGED
  }

  private record Link(Deployment owner, int from, int to) {}

  final Random random;
  final Deployment production;
  final Deployment staging;

  private final EventScheduler scheduler = new EventScheduler();
  private final Set<Link> misdirected = new HashSet<>();

  /// No node is running yet.
  TwinClusters(long seed, Bug bug) {
    random = new Random(seed);
    RunPlan plan =
        RunPlan.of(seed)
            .nodes(seed % 3 == 0 ? 5 : 3)
            .without(FaultKind.TIGHT_LIMITS)
            .without(FaultKind.NARROW_LINKS)
            .without(FaultKind.CRASH_IN_RECOVERY);
    RunParameters parameters;
    do {
      parameters = RunParameters.random(random, plan);
    } while (parameters.learners() > 0
        || !parameters.losesPower()
        || parameters.snapshots().pieceBytes() < 500);
    production = new Deployment("production", plan, parameters, scheduler, random);
    staging = new Deployment("staging", plan, parameters, scheduler, random);
    production.bug = (machine, gate) -> new BuggyGate(bug, machine, gate);
    route(production, staging);
    route(staging, production);
  }

  private void route(Deployment own, Deployment other) {
    own.simulated
        .network()
        .route(
            (from, to, address, usual) ->
                (misdirected.contains(new Link(own, from, to)) ? other : own)
                    .simulated
                    .machines()
                    .get(to));
  }

  List<Integer> ids() {
    return production.simulated.ids();
  }

  /// Leads each connection of a deployment to the other one with this probability.
  void misdirect(Deployment deployment, double probability) {
    misdirected.removeIf(link -> link.owner == deployment);
    for (int from : ids()) {
      for (int to : ids()) {
        if (random.nextDouble() < probability) {
          misdirected.add(new Link(deployment, from, to));
        }
      }
    }
  }

  /// Starts the nodes that are down, and waits until all vote and have all acknowledged writes.
  void settle(Deployment deployment) {
    deployment.machines().forEach(SimulatedMachine::start);
    await("all nodes vote", deployment::isIntact);
    awaitWrite(deployment);
    long count = deployment.successes();
    await("all nodes have all writes", () -> deployment.allHave(count));
  }

  /// Ends the loss and the delay of messages in a deployment.
  void calm(Deployment deployment) {
    deployment.simulated.network().use(deployment.simulated.parameters().healed());
  }

  void awaitWrite(Deployment deployment) {
    long before = deployment.successes();
    await("a write is acknowledged", () -> deployment.successes() > before);
  }

  void run(long millis) {
    scheduler.runUntil(scheduler.now() + millis * RunParameters.MILLI);
  }

  /// Waits for up to 600 election timeouts.
  void await(String what, BooleanSupplier condition) {
    for (int waited = 0; !condition.getAsBoolean(); waited += 20) {
      if (waited >= 60_000) {
        throw new Violation(
            "it never happens that %s: %s, %s"
                .formatted(what, production.simulated.machines(), staging.simulated.machines()));
      }
      run(20);
    }
  }

  private record BuggyGate(Bug bug, SimulatedMachine machine, Gatekeeper gate)
      implements Gatekeeper {

    private Credentials seen(int from, Credentials real) {
      long listed = machine.membership().member(from).incarnation();
      return new Credentials(
          bug == Bug.IDENTITY_IS_IGNORED ? gate.own().identity() : real.identity(),
          real.isFinal(),
          bug == Bug.DISK_IS_IGNORED && listed != 0 ? listed : real.incarnation(),
          bug == Bug.COPY_IS_NOT_CHALLENGED ? real.incarnation() : real.process(),
          real.listedAt(),
          real.address());
    }

    private boolean trustsBlindly(Credentials sender) {
      return bug == Bug.NEW_DISK_IS_NOT_CONFIRMED && sender.identity() == 0;
    }

    @Override
    public Credentials own() {
      return gate.own();
    }

    @Override
    public Rejection check(int from, Credentials sender, String origin) {
      return trustsBlindly(sender) ? null : gate.check(from, seen(from, sender), origin);
    }

    @Override
    public boolean admits(int from, Credentials sender, Message message) {
      return gate.admits(from, seen(from, sender), message)
          || (trustsBlindly(sender) && message instanceof Message.Introduce);
    }

    @Override
    public void rejectedBy(int peer, Rejection why) {
      gate.rejectedBy(peer, why);
    }
  }
}
