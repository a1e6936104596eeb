package dengine.engine.loop;

import dengine.engine.Condition;
import dengine.engine.Configuration;
import dengine.engine.NodeException;
import dengine.engine.Watching;
import dengine.raft.RoleChange;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The node's condition, for any thread to read or to subscribe to. Only turns of the event loop
/// write it, so all conditions have one order, whatever caused them.
public final class LifecycleFeed {

  /// The maximum number of conditions that wait for a slow subscriber; an election causes a few.
  static final int MAX_WAITING = 64;

  private final PublishedState<Condition> conditions;

  // What the current condition was computed from. Owned by the event loop.
  private RoleChange role;
  private boolean leads;
  private @Nullable Configuration configuration;

  /// Starts without a leader, even if the node followed one before a restart: it has not heard from
  /// any node yet.
  LifecycleFeed(RoleChange role, Executor carrier) {
    this.role = role;
    Condition first =
        new Condition(
            1,
            Condition.Phase.WAITING,
            Optional.of(role.role()),
            role.term(),
            0,
            "",
            0,
            Optional.empty());
    this.conditions = new PublishedState<>(first, carrier, MAX_WAITING);
  }

  public Condition current() {
    return conditions.current();
  }

  /// Passes the current condition to the callback, and then each new one, on tasks of their own.
  public Watching watch(Consumer<Condition> callback) {
    return conditions.watch(callback);
  }

  /// Completes a waiting caller's future if this condition is the wanted one, or fails it if the
  /// node has stopped and none can follow.
  public static void completeIfMet(
      Predicate<Condition> wanted, Condition now, CompletableFuture<Condition> future) {
    try {
      if (wanted.test(now)) {
        future.complete(now);
      } else if (now.phase() == Condition.Phase.STOPPED) {
        Throwable cause = now.cause().orElse(null);
        future.completeExceptionally(new NodeException.Stopped("the node has stopped", cause));
      }
    } catch (Throwable thrown) {
      future.completeExceptionally(thrown);
    }
  }

  /// The core announced a role, perhaps one of several within a turn. Whether a new leader may act
  /// yet is known only at the end of the turn.
  void announce(RoleChange change, Configuration effective) {
    update(change, false, 0, effective);
  }

  /// Publishes the outcome of a turn, before the turn's messages leave.
  ///
  /// @param mayAct whether the node leads and has applied what its predecessors committed
  /// @param firstApplied the core's [dengine.raft.Raft#firstApplied]
  void update(RoleChange now, boolean mayAct, long firstApplied, Configuration effective) {
    Condition before = current();
    // Once known it stays the same, even if compaction removes the entry from the log.
    boolean isKnown = now.term() == before.term() && before.firstCommit() != 0;
    long first = isKnown ? before.firstCommit() : firstApplied;
    if (now.equals(role)
        && mayAct == leads
        && first == before.firstCommit()
        && effective.equals(configuration)) {
      return; // almost every turn
    }
    role = now;
    leads = mayAct;
    configuration = effective;
    boolean mayNotActYet = now.role() == RoleChange.Kind.LEADER && !mayAct;
    int leader = mayNotActYet ? 0 : now.leader();
    Condition.Phase phase = leader == 0 ? Condition.Phase.WAITING : Condition.Phase.SERVING;
    publish(
        number ->
            new Condition(
                number,
                before.isEnding() ? before.phase() : phase,
                Optional.of(mayNotActYet ? RoleChange.Kind.CANDIDATE : shown(now.role())),
                now.term(),
                leader,
                leader == 0 ? "" : effective.membership().member(leader).address(),
                first,
                before.cause()));
  }

  /// A pre-candidate only asks whether it would be elected (thesis §9.6): it has begun no term and
  /// cast no vote, and for other nodes it is still a follower. If it were shown as a candidate,
  /// subscribers would see two candidacies in a row, the first without an election.
  private static RoleChange.Kind shown(RoleChange.Kind role) {
    return role == RoleChange.Kind.PRE_CANDIDATE ? RoleChange.Kind.FOLLOWER : role;
  }

  /// The node takes no new calls, but completes the ones it has.
  void stopping() {
    Condition before = current();
    if (!before.isEnding()) {
      publish(
          number ->
              new Condition(
                  number,
                  Condition.Phase.STOPPING,
                  before.role(),
                  before.term(),
                  before.leader(),
                  before.leaderAddress(),
                  before.firstCommit(),
                  before.cause()));
    }
  }

  /// The node no longer takes part in the cluster.
  ///
  /// @param cause null if its owner stopped it
  void ended(Condition.Phase phase, @Nullable Throwable cause) {
    Condition before = current();
    if (phase.compareTo(before.phase()) >= 0) {
      publish(
          number ->
              new Condition(
                  number,
                  phase,
                  Optional.empty(),
                  before.term(),
                  0,
                  "",
                  before.firstCommit(),
                  before.cause().or(() -> Optional.ofNullable(cause))));
    }
  }

  /// Publishes a condition under the next number, unless nothing but the number would change.
  private void publish(LongFunction<Condition> withNumber) {
    Condition before = current();
    if (!withNumber.apply(before.number()).equals(before)) {
      conditions.publish(withNumber.apply(before.number() + 1));
    }
  }
}
