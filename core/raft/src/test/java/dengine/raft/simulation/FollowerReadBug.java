package dengine.raft.simulation;

import dengine.raft.Membership;
import dengine.raft.Raft;
import java.util.List;

/// Mistakes in [FollowerReads], each of which violates rule R7 or R8. The
/// [Simulation] must find each one by a stale read.
enum FollowerReadBug {
  NONE,
  ANY_TERM_CONFIRMS,
  A_LEARNER_CONFIRMS,
  ONE_OF_FIVE_VOTERS_CONFIRMS,
  THE_NEW_HALF_CONFIRMS,
  A_NEW_LEADER_RESPONDS_AT_ONCE,
  A_TRANSFER_TARGET_STATES_ITS_OLD_TERM,

  /// As if an earlier release had given the request's term another meaning.
  A_PEER_STATES_THE_LEADERS_TERM,

  READS_JOIN_AN_OPEN_REQUEST,
  A_DUPLICATE_CONFIRMS_A_LATER_REQUEST,
  IDS_REPEAT_AFTER_A_RESTART;

  /// Whether a leader with this bug responds with its commit index instead of asking the core.
  boolean skipsTheRound(SimulatedNode leader, FollowerReads.Request request) {
    Raft raft = leader.raft();
    Membership members = raft.membership();
    List<Integer> pair = List.of(leader.id(), request.from());
    boolean isQuorum = SafetyChecker.isQuorum(members, pair::contains);
    boolean isSameTerm = request.term() == raft.hardState().term();
    boolean isCurrent = isSameTerm && raft.leadsAndHasCaughtUp();
    boolean isPlain = isCurrent && !members.isJoint();
    return switch (this) {
      case ANY_TERM_CONFIRMS -> isQuorum && raft.leadsAndHasCaughtUp();
      case A_LEARNER_CONFIRMS ->
          isPlain && members.voters().size() == 3 && members.learners().contains(request.from());
      case ONE_OF_FIVE_VOTERS_CONFIRMS ->
          isPlain && members.voters().size() == 5 && members.voters().containsAll(pair);
      case THE_NEW_HALF_CONFIRMS -> isCurrent && isMajority(pair, members.voters());
      case A_NEW_LEADER_RESPONDS_AT_ONCE -> isQuorum && isSameTerm;
      default -> false;
    };
  }

  private static boolean isMajority(List<Integer> nodes, List<Integer> voters) {
    return 2 * voters.stream().filter(nodes::contains).count() > voters.size();
  }
}
