package dengine.raft;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/// Leader election: terms, pre-votes, votes and stepping down (§5.2, §5.4.1; thesis §9.6, §4.2.3).
final class Elections {

  /// The responses to one round of vote requests. Only a voter's first response counts.
  static final class Votes {

    private final Map<Integer, Quorum.Response> responses = new TreeMap<>();

    void record(int voter, boolean granted) {
      responses.putIfAbsent(voter, granted ? Quorum.Response.GRANTED : Quorum.Response.DENIED);
    }

    boolean wonBy(Membership membership) {
      return Quorum.won(membership, this::of);
    }

    boolean lostBy(Membership membership) {
      return Quorum.lost(membership, this::of);
    }

    private Quorum.Response of(int voter) {
      return responses.getOrDefault(voter, Quorum.Response.MISSING);
    }
  }

  private final RaftState state;
  private final LeaderLogic leaderLogic;
  private final BooleanSupplier mayCampaign;

  /// @param mayCampaign whether this node's state machine would let it lead; if not, the node
  ///     leaves elections to others
  Elections(RaftState state, LeaderLogic leaderLogic, BooleanSupplier mayCampaign) {
    this.state = state;
    this.leaderLogic = leaderLogic;
    this.mayCampaign = mayCampaign;
  }

  void onTick() {
    boolean due = state.now() >= state.electionDeadline();
    switch (state.role()) {
      case Role.Leader unused -> {}
      case Role.Learner(int leader) -> {
        if (due && leader != 0) {
          // The cluster may have removed this node. It has no vote, so it starts no election.
          state.become(new Role.Learner(0));
        }
      }
      case Role.Follower unused -> startPreVoteIf(due);
      case Role.PreCandidate unused -> startPreVoteIf(due);
      case Role.Candidate unused -> startPreVoteIf(due);
    }
  }

  private void startPreVoteIf(boolean due) {
    if (due) {
      startPreVote();
    }
  }

  /// Rule E4: a higher term in any message ends candidacy and leadership. The exceptions are
  /// pre-vote messages, and vote requests against a leader that this node protects, see
  /// [#onAskVote].
  void becomeFollower(long term, int leader) {
    if (state.role() instanceof Role.Leader role) {
      leaderLogic.stepDown(role, term, leader);
    }
    if (term > state.term()) {
      state.adopt(new HardState(term, 0));
    }
    // Within one term the vote stays (rule E2).
    boolean waited = state.role() instanceof Role.Follower || state.role() instanceof Role.Learner;
    state.become(state.isVoter() ? new Role.Follower(leader) : new Role.Learner(leader));
    if (!waited) {
      state.resetElectionDeadline();
    }
  }

  /// RequestVote.
  void onAskVote(int from, Message.AskVote ask) {
    if (ask.pre()) {
      respondToPreVote(from, ask);
      return;
    }
    if (ask.term() > state.term()) {
      if (state.protectsLeader() && !ask.transfer()) {
        return; // thesis §4.2.3: a disruptive candidate changes nothing, not even our term
      }
      becomeFollower(ask.term(), 0);
    }
    // The promise to the leader also holds within the current term: after this node made it, any
    // late message may have raised its term to that of the candidate.
    boolean promised = state.protectsLeader() && !ask.transfer();
    boolean free = state.hardState().vote() == 0 && !promised;
    boolean granted =
        ask.term() == state.term()
            && (free || state.hardState().vote() == from)
            && state.mayVoteFor(from)
            && state.log().isUpToDate(ask.last());
    if (granted) {
      if (state.hardState().vote() != from) {
        state.adopt(new HardState(state.term(), from));
      }
      state.resetElectionDeadline();
    }
    state.durability().sendWhenDurable(from, new Message.Vote(state.term(), granted, false));
  }

  /// Handles the response to RequestVote.
  void onVote(int from, Message.Vote vote) {
    switch (state.role()) {
      case Role.PreCandidate(Votes votes) -> {
        if (vote.pre() && vote.term() == (vote.granted() ? state.term() + 1 : state.term())) {
          votes.record(from, vote.granted());
          concludePreVote(votes);
        }
      }
      case Role.Candidate(Votes votes) -> {
        if (!vote.pre() && vote.term() == state.term()) {
          votes.record(from, vote.granted());
          if (votes.wonBy(state.membership())) {
            leaderLogic.openTerm();
          } else if (votes.lostBy(state.membership())) {
            becomeFollower(state.term(), 0);
          }
        }
      }
      // In the other roles, the vote came too late.
      case Role.Follower unused -> {}
      case Role.Learner unused -> {}
      case Role.Leader unused -> {}
    }
  }

  /// Another member has committed a configuration without this node. If that is newer than all
  /// configurations here, this node stops asking for votes. A later configuration may contain it
  /// again; the leader of that time will then contact it.
  void onNotMember(Message.NotMember message) {
    boolean leads = state.role() instanceof Role.Leader;
    // An equal index is enough: the entry there is the same one or will replace ours. A leader that
    // removed itself and did not learn of the commit has exactly that entry.
    if (!leads && message.index() >= state.membershipState().effectiveIndex()) {
      state.markRemoved();
      if (!(state.role() instanceof Role.Follower) && state.isVoter()) {
        becomeFollower(state.term(), 0);
      }
    }
  }

  /// Another configuration took effect: a node that does not lead becomes a voter or a learner as
  /// it says.
  void followConfiguration() {
    boolean learns = state.role() instanceof Role.Learner;
    if (state.role() instanceof Role.Leader || learns != state.isVoter()) {
      return;
    }
    int leader = state.role().leader();
    state.become(learns ? new Role.Follower(leader) : new Role.Learner(leader));
    state.resetElectionDeadline();
  }

  /// TimeoutNow (thesis §3.10): the leader asks this node to take over, so it starts an election
  /// without waiting and without a pre-vote.
  void onCampaignNow(int from, Message.CampaignNow message) {
    boolean fromLeader = state.role() instanceof Role.Follower(int leader) && leader == from;
    if (fromLeader
        && message.term() == state.term()
        && state.isVoter()
        && mayCampaign.getAsBoolean()) {
      startElection(true);
    }
  }

  private void startPreVote() {
    if (state.isRemoved() || !mayCampaign.getAsBoolean()) {
      state.resetElectionDeadline();
      return;
    }
    Votes votes = new Votes();
    votes.record(state.id(), true);
    state.become(new Role.PreCandidate(votes)); // forgets the leader (rule E6)
    state.resetElectionDeadline();
    for (int voter : state.otherVoters()) {
      state.send(voter, new Message.AskVote(state.term() + 1, state.log().last(), true, false));
    }
    concludePreVote(votes);
  }

  private void concludePreVote(Votes votes) {
    boolean won = votes.wonBy(state.membership());
    if (won && mayCampaign.getAsBoolean()) {
      startElection(false);
    } else if (won || votes.lostBy(state.membership())) {
      becomeFollower(state.term(), 0);
    }
  }

  private void startElection(boolean transfer) {
    state.adopt(new HardState(state.term() + 1, state.id()));
    state.become(new Role.Candidate(new Votes()));
    state.resetElectionDeadline();
    // The requests leave only when term, own vote and log are on disk. Otherwise this node could
    // crash, come back with the old term and a shorter log, and stand in the same term again; votes
    // granted to the first log would then elect the second. Nor may a leader's own term be less
    // durable than what it sends (D6).
    Message ask = new Message.AskVote(state.term(), state.log().last(), false, transfer);
    for (int voter : state.otherVoters()) {
      state.durability().sendWhenDurable(voter, ask);
    }
    // The candidate's own vote waits for the disk like any other (D2).
    Message own = new Message.Vote(state.term(), true, false);
    state.durability().sendWhenDurable(state.id(), own);
  }

  /// A pre-vote request changes neither term nor vote here, whatever the response. A request for an
  /// old term also gets a response, with the current term: otherwise a node with a long log and an
  /// old term and a node with a short log and a new term would reject each other's requests forever
  /// (rule E5).
  private void respondToPreVote(int from, Message.AskVote ask) {
    boolean granted =
        ask.term() > state.term()
            && state.mayVoteFor(from)
            && state.log().isUpToDate(ask.last())
            && !state.protectsLeader();
    long term = granted ? ask.term() : state.term();
    state.send(from, new Message.Vote(term, granted, true));
    MembershipState known = state.membershipState();
    if (!granted && !known.committed().isMember(from) && !known.effective().isMember(from)) {
      state.send(from, new Message.NotMember(state.term(), known.committedIndex()));
    }
  }
}
