package dengine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.TestSeed;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Which configuration each change leads to, and which changes are rejected.
final class JointConsensusTest {

  private static final Membership.Member OWN = new Membership.Member("n4", 40, false, 0);

  /// Voters 1, 2, 3; learner 4 with everything known about it, read-only learner 5.
  private static Membership current() {
    return new Membership(List.of(1, 2, 3), List.of(), List.of(4, 5))
        .withDetails(
            Map.of(
                1, new Membership.Member("n1", 10, false, 0),
                3, new Membership.Member("n3", 30, false, 0),
                4, OWN,
                5, new Membership.Member("n5", 50, true, 0)));
  }

  private static Membership after(MembershipChange change) {
    JointConsensus.Next next = JointConsensus.after(current(), change);
    assertThat(next.rejection()).isEmpty();
    return next.membership();
  }

  private static MembershipChange add(int id, String address, long incarnation, int replaces) {
    return new MembershipChange.Add(
        id, new Membership.Member(address, incarnation, false, replaces));
  }

  private static void assertRejected(MembershipChange change, String why) {
    assertThat(JointConsensus.after(current(), change).rejection())
        .contains(new Refusal.Invalid(why));
  }

  @Test
  void anAddedNodeIsALearner() {
    Membership next = after(add(6, "n6", 60, 2));

    assertThat(next.isJoint()).isFalse();
    assertThat(next.voters()).containsExactly(1, 2, 3);
    assertThat(next.learners()).containsExactly(4, 5, 6);
    assertThat(next.member(6)).isEqualTo(new Membership.Member("n6", 60, false, 2));
  }

  @Test
  void aMemberThatIsAddedAgainWithTheSameDiskStaysWhatItIs() {
    assertThat(after(add(3, "", 30, 0))).isEqualTo(current());
    assertThat(after(add(4, "", 0, 0))).isEqualTo(current());
    assertThat(after(add(3, "elsewhere", 0, 0)).member(3))
        .isEqualTo(new Membership.Member("elsewhere", 30, false, 0));
    assertThat(after(add(4, "", 0, 2)).member(4))
        .isEqualTo(new Membership.Member("n4", 40, false, 2));
    assertRejected(add(3, "", 0, 2), "node 3 is a voter");
  }

  @Test
  void aVoterWithAnotherDiskBecomesALearner() {
    Membership next = after(add(3, "", 31, 0));

    assertThat(next.voters()).containsExactly(1, 2);
    assertThat(next.outgoing()).containsExactly(1, 2, 3);
    assertThat(next.demoted()).containsExactly(3);
    assertThat(next.learners()).containsExactly(4, 5);
    assertThat(next.member(3)).isEqualTo(new Membership.Member("n3", 31, false, 0));
    Membership left = JointConsensus.leave(next);
    assertThat(left.voters()).containsExactly(1, 2);
    assertThat(left.learners()).containsExactly(3, 4, 5);
    assertThat(left.member(3).incarnation()).isEqualTo(31);
  }

  @Test
  void aLearnerWithAnotherDiskStaysALearner() {
    Membership next = after(add(4, "", 41, 0));

    assertThat(next.isJoint()).isFalse();
    assertThat(next.learners()).containsExactly(4, 5);
    assertThat(next.member(4).incarnation()).isEqualTo(41);
  }

  @Test
  void anAdditionThatMakesNoSenseIsRejected() {
    assertRejected(add(0, "", 0, 0), "node id 0, permitted: 1 or more");
    assertRejected(
        add(6, "", 0, 6),
        "node 6 cannot replace node 6, which is not another member of the cluster");
    assertRejected(
        add(6, "", 0, 9),
        "node 6 cannot replace node 9, which is not another member of the cluster");
    assertRejected(add(6, "n3", 0, 0), "n3 is the address of node 3");
    assertRejected(
        add(6, "x".repeat(1025), 0, 0), "the address of node 6 has 1025 bytes, permitted: 1024");
  }

  @Test
  void noMoreMembersAreAddedThanCanBeRead() {
    List<Integer> learners = IntStream.rangeClosed(2, 1024).boxed().toList();
    Membership full = new Membership(List.of(1), List.of(), learners);
    assertThat(Membership.decode(full.encode())).isEqualTo(full);

    assertThat(JointConsensus.after(full, add(2000, "", 0, 0)).rejection())
        .contains(new Refusal.Invalid("1025 members, permitted: 1024"));
  }

  @Test
  void aPromotedLearnerVotesInTheNewHalfOfTheJointConfiguration() {
    Membership next = after(new MembershipChange.Promote(List.of(4, 5)));

    assertThat(next.voters()).containsExactly(1, 2, 3, 4, 5);
    assertThat(next.outgoing()).containsExactly(1, 2, 3);
    assertThat(next.learners()).isEmpty();
    assertThat(next.member(5).readOnly()).as("wanted after all").isFalse();
    assertThat(JointConsensus.leave(next).voters()).containsExactly(1, 2, 3, 4, 5);
    assertThat(JointConsensus.leave(next).details()).isEqualTo(next.details());
  }

  @Test
  void aReplacementTakesThePlaceOfAMemberInOneStep() {
    Membership replacing =
        new Membership(List.of(1, 2, 3), List.of(), List.of(4, 5))
            .withDetails(
                Map.of(
                    4, new Membership.Member("", 40, false, 2),
                    5, new Membership.Member("", 50, false, 2)));

    Membership next =
        JointConsensus.after(replacing, new MembershipChange.Promote(List.of(4))).membership();

    assertThat(next.voters()).containsExactly(1, 3, 4);
    assertThat(next.outgoing()).containsExactly(1, 2, 3);
    assertThat(next.demoted()).isEmpty();
    assertThat(next.member(4).replaces()).isZero();
    assertThat(next.member(5).replaces()).as("the member it was to replace is gone").isZero();
    assertThat(JointConsensus.leave(next).isMember(2)).isFalse();
  }

  @Test
  void aVoterThatIsPromotedStaysOne() {
    assertThat(after(new MembershipChange.Promote(List.of(1, 2)))).isEqualTo(current());
    assertRejected(new MembershipChange.Promote(List.of(7)), "node 7 is not a member");
  }

  @Test
  void aDemotedVoterIsNotPromotedAgainAutomatically() {
    Membership next = after(new MembershipChange.Demote(3));

    assertThat(next.voters()).containsExactly(1, 2);
    assertThat(next.demoted()).containsExactly(3);
    assertThat(JointConsensus.leave(next).learners()).containsExactly(3, 4, 5);
    assertThat(next.member(3)).isEqualTo(new Membership.Member("n3", 30, true, 0));
    assertThat(after(new MembershipChange.Demote(4))).isEqualTo(current());
    assertRejected(new MembershipChange.Demote(7), "node 7 is not a member");
  }

  @Test
  void aRemovedMemberStaysUntilTheJointConfigurationIsLeft() {
    Membership next = after(new MembershipChange.Remove(List.of(3, 5)));

    assertThat(next.voters()).containsExactly(1, 2);
    assertThat(next.outgoing()).containsExactly(1, 2, 3);
    assertThat(next.learners()).containsExactly(4);
    assertThat(next.member(3).incarnation()).as("its disk still counts").isEqualTo(30);
    assertThat(JointConsensus.leave(next).details()).containsOnlyKeys(1, 4);
    assertThat(after(new MembershipChange.Remove(List.of(4))).isJoint()).isFalse();
    assertRejected(new MembershipChange.Remove(List.of(3, 7)), "node 7 is not a member");
  }

  @Test
  void theLastVoterIsNeitherRemovedNorDemotedNorReplaced() {
    Membership alone = new Membership(List.of(1), List.of(), List.of(2));
    for (MembershipChange change :
        List.of(
            new MembershipChange.Remove(List.of(1)),
            new MembershipChange.Remove(List.of(1, 2)),
            new MembershipChange.Demote(1),
            add(1, "", 11, 0))) {
      assertThat(JointConsensus.after(alone.withDetails(Map.of(1, OWN)), change).rejection())
          .as("%s", change)
          .contains(new Refusal.WouldLoseQuorum("no voter would be left"));
    }
  }

  @Test
  void anAddressBelongsToOneMember() {
    Membership next = after(new MembershipChange.Readdress(3, "elsewhere"));
    assertThat(next.member(3)).isEqualTo(new Membership.Member("elsewhere", 30, false, 0));
    assertThat(next.isJoint()).isFalse();
    assertThat(after(new MembershipChange.Readdress(3, "n3"))).isEqualTo(current());

    assertRejected(new MembershipChange.Readdress(3, "n1"), "n1 is the address of node 1");
    assertRejected(new MembershipChange.Readdress(7, "n7"), "node 7 is not a member");
    assertRejected(
        new MembershipChange.Readdress(3, "ä".repeat(513)),
        "the address of node 3 has 1026 bytes, permitted: 1024");
  }

  @Test
  void noChangeLosesAMemberOrSkipsJointConsensus() {
    long seed = TestSeed.get();
    Random random = new Random(seed);
    Membership current = current();
    for (int step = 0; step < 5000; step++) {
      MembershipChange change = randomChange(random);
      JointConsensus.Next next = JointConsensus.after(current, change);
      if (next.rejection().isEmpty()) {
        String what = "seed " + seed + ": " + change + " after " + current;
        Membership joint = next.membership();
        boolean votesChange = !joint.voters().equals(current.voters());
        assertThat(joint.isJoint()).as(what).isEqualTo(votesChange);
        assertThat(joint.outgoing()).as(what).isEqualTo(votesChange ? current.voters() : List.of());
        assertThat(Membership.decode(joint.encode())).as(what).isEqualTo(joint);
        TreeSet<Integer> known = new TreeSet<>(joint.members());
        assertThat(known).as(what).containsAll(joint.details().keySet());
        current = votesChange ? JointConsensus.leave(joint) : joint;
        assertThat(current.voters()).as(what).isEqualTo(joint.voters());
        assertThat(known).as(what).containsAll(current.members());
        assertThat(current.members()).as(what).containsAll(joint.voters());
        assertThat(current.members()).as(what).containsAll(joint.learners());
        assertThat(current.members()).as(what).containsAll(joint.demoted());
      }
    }
  }

  private static MembershipChange randomChange(Random random) {
    int id = 1 + random.nextInt(7);
    List<Integer> ids = new ArrayList<>(new TreeSet<>(List.of(id, id % 7 + 1)));
    return switch (random.nextInt(6)) {
      case 0, 1 ->
          new MembershipChange.Add(
              id,
              new Membership.Member(
                  random.nextBoolean() ? "" : "n" + random.nextInt(9),
                  random.nextInt(3),
                  random.nextBoolean(),
                  random.nextInt(8)));
      case 2 -> new MembershipChange.Promote(ids);
      case 3 -> new MembershipChange.Demote(id);
      case 4 -> new MembershipChange.Remove(ids);
      default -> new MembershipChange.Readdress(id, "n" + random.nextInt(9));
    };
  }
}
