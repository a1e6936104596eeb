package dengine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.simulation.Scenario;
import dengine.raft.simulation.SmallLimits;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class LimitsTest {

  private static final Duration TIMEOUT = RaftOptions.DEFAULT.electionTimeout();

  private static String[] values(String name, int count) {
    return IntStream.range(0, count).mapToObj(i -> name + i).toArray(String[]::new);
  }

  @Test
  void entriesThatReplacedARecoveredTailAreDischargedOnceApplied() {
    // given: n3 restarts with an uncommitted tail that a new leader overwrites
    Scenario s = new Scenario(Scenario.votersUpTo(3), SmallLimits.unappliedBytes(700));
    s.elects(3).isolates(3).proposes(3, values("lost", 15));
    s.crashes(3).starts(3);
    s.elects(1).proposes(1, values("kept", 15)).deliversAll();
    s.heals().beats(1).beats(1).beats(1);
    assertThat(s.node(3).applied()).hasSize(s.node(1).applied().size());

    // when: it leads
    s.transfers(1, 3).deliversAll();
    s.effects();
    s.proposes(3, "more").deliversAll();

    // then
    assertThat(s.effects()).noneMatch(e -> e instanceof Effect.Refuse);
  }

  @Test
  void responsesDoNotAccumulateWhileTheDiskHangs() {
    // given: one acknowledgement waits for n2's disk, and n1 asks again and again
    Scenario s = Scenario.of(3).elects(1).holdsDisk(2).proposes(1, "a").delivers(1, 2);
    for (int round = 0; round < 50; round++) {
      s.passes(RaftOptions.DEFAULT.heartbeatInterval()).beats(1);
    }
    assertThat(s.raft(2).load().held()).isEqualTo(1);

    // when
    s.syncsOne(2);

    // then: the response confirms the last request
    assertThat(s.inFlight(2, 1))
        .singleElement()
        .isInstanceOfSatisfying(
            Message.Replicated.class,
            ack -> {
              assertThat(ack.matched()).isEqualTo(2);
              assertThat(s.now() - ack.sentAt())
                  .isLessThanOrEqualTo(RaftOptions.DEFAULT.heartbeatInterval().toNanos());
            });
  }

  @Test
  void aLongUncommittedLogIsNotKeptInMemory() {
    // given: n3 missed everything, and n2, which has it all, forgot what is committed
    RaftOptions tight = SmallLimits.limits(300, 2, 500, 200);
    Scenario s = new Scenario(Scenario.votersUpTo(3), tight).elects(1).isolates(3);
    for (int i = 0; i < 40; i++) {
      s.proposes(1, "value" + i).deliversAll();
    }
    s.crashes(1).crashes(2).starts(2).heals().passes(TIMEOUT);

    // when: n2 needs n3 to commit any of it; the checker looks at n3's memory after each step
    s.elects(2).beats(2).beats(2).deliversAll();

    assertThat(s.node(3).applied()).hasSizeGreaterThan(40).isEqualTo(s.node(2).applied());
  }

  @Test
  void aHeldAcknowledgementConfirmsTheBestOfAllRequests() {
    Scenario s = Scenario.of(3).elects(1).holdsDisk(2).proposes(1, "a");
    Message.Replicate request = (Message.Replicate) s.inFlight(1, 2).getFirst();
    s.delivers(1, 2).passes(TIMEOUT.dividedBy(8)).proposes(1, "b");
    // when: the requests arrive, then an older one that they have overtaken
    s.delivers(1, 2).arrives(1, 2, shorter(request)).syncsOne(2).syncsOne(2);

    assertThat(s.inFlight(2, 1))
        .last()
        .isInstanceOfSatisfying(
            Message.Replicated.class,
            ack -> {
              assertThat(ack.matched()).isEqualTo(3);
              assertThat(ack.sentAt()).isEqualTo(s.now());
            });
  }

  private static Message.Replicate shorter(Message.Replicate request) {
    return new Message.Replicate(
        request.term(), request.session(), request.previous(), List.of(), 0, request.sentAt());
  }

  @Test
  void aLeaderWhoseEvictedTailIsReplacedTakesProposalsAgain() {
    // given: n1 has more in its log than fits in memory, and no other node has it
    Scenario s = new Scenario(Scenario.votersUpTo(3), SmallLimits.limits(1 << 20, 8, 100, 1));
    s.elects(1).isolates(1).proposes(1, "x".repeat(200));
    assertThat(s.raft(1).load().tailBytes()).isLessThan(200);

    // when: another leader replaces it, and n1 leads again
    s.passes(TIMEOUT.multipliedBy(2)).elects(2).heals().beats(2).beats(2).deliversAll();
    s.transfers(2, 1).deliversAll();
    s.effects();
    s.proposes(1, "y").deliversAll();

    assertThat(s.effects()).noneMatch(e -> e instanceof Effect.Refuse);
    assertThat(s.raft(1).load().unappliedBytes()).isZero();
  }

  @Test
  void aFollowerWhoseStateMachineIsSlowFallsBehindOnlySoFar() {
    RaftOptions tight = SmallLimits.applyBytes(SmallLimits.limits(1 << 20, 8, 500, 200), 100);
    Scenario s = new Scenario(Scenario.votersUpTo(3), tight).elects(1).holdsApplying(3);
    for (int i = 0; i < 60; i++) {
      s.proposes(1, "value" + i).deliversAll();
    }
    assertThat(s.raft(1).commit()).isEqualTo(61);
    assertThat(s.raft(3).last().index()).isLessThan(40);

    // when
    s.releasesApplying(3).beats(1).beats(1).beats(1).deliversAll();

    assertThat(s.node(3).applied()).isEqualTo(s.node(1).applied());
  }

  @Test
  void aFollowerFullOfUncommittedEntriesTakesWhatReplacesThem() {
    // given: n3 holds more uncommitted bytes, of n1's term, than it normally accepts
    Scenario s = new Scenario(Scenario.votersUpTo(3), SmallLimits.unappliedBytes(100));
    s.elects(1).proposes(1, "x");
    long session = ((Message.Replicate) s.inFlight(1, 3).getFirst()).session();
    s.deliversAll();
    Position last = s.raft(3).last();
    List<Entry> flood =
        IntStream.rangeClosed(1, 10)
            .mapToObj(i -> new Entry(last.index() + i, 1, 0, Entry.Kind.COMMAND, new byte[50]))
            .toList();
    s.arrives(1, 3, new Message.Replicate(1, session, last, flood, 0, s.now())).losesAll();

    // when: n2 leads by the vote of n1, which is gone afterwards, so that n2 needs n3
    s.isolates(3).passes(TIMEOUT.multipliedBy(2)).timesOut(1).elects(2).crashes(1).heals();
    s.beats(2).beats(2).beats(2);

    assertThat(s.raft(2).roleChange().role()).isEqualTo(RoleChange.Kind.LEADER);
    assertThat(s.raft(2).commit()).isEqualTo(s.raft(2).last().index());
    assertThat(s.raft(3).last()).isEqualTo(s.raft(2).last());
  }

  private static final byte[] LARGE = new byte[Durability.MAX_CHANGE_BYTES / 3];

  private static Event.Proposed proposed(byte[]... payloads) {
    return new Event.Proposed(
        java.util.Arrays.stream(payloads)
            .map(payload -> new Event.Proposal(new Scenario.Name(payload.length + "B"), payload))
            .toList());
  }

  private static List<Effect.Persist> writes(Scenario s) {
    return s.effects().stream()
        .filter(Effect.Persist.class::isInstance)
        .map(Effect.Persist.class::cast)
        .filter(write -> !write.entries().isEmpty())
        .toList();
  }

  @Test
  @Tag("slow")
  void aCommandLargerThanAnEntryMayBeIsRejectedAndTheOthersAreNot() {
    Scenario s = Scenario.of(3).elects(1).isolates(1);
    s.effects();
    byte[] tooLarge = new byte[Entry.MAX_PAYLOAD_BYTES + 1];

    s.on(1, proposed(LARGE, tooLarge, new byte[Entry.MAX_PAYLOAD_BYTES]));

    List<Effect> effects = s.effects();
    assertThat(effects)
        .filteredOn(Effect.Refuse.class::isInstance)
        .containsExactly(
            new Effect.Refuse(
                new Scenario.Name(tooLarge.length + "B"),
                new Refusal.TooLarge(tooLarge.length, Entry.MAX_PAYLOAD_BYTES)));
    assertThat(effects).filteredOn(Effect.Accept.class::isInstance).hasSize(2);
    assertThat(s.raft(1).last().index()).isEqualTo(3);
  }

  @Test
  void aLargeBatchIsWrittenInPartsThatAnyLogTakes() {
    Scenario s = Scenario.of(1).elects(1);
    s.effects();

    s.on(1, proposed(Collections.nCopies(7, LARGE).toArray(new byte[0][])));

    List<Effect.Persist> writes = writes(s);
    assertThat(writes).hasSizeGreaterThan(2);
    assertThat(writes)
        .allSatisfy(
            write ->
                assertThat(write.entries().stream().mapToLong(Entry::size).sum())
                    .isLessThanOrEqualTo(Durability.MAX_CHANGE_BYTES));
    assertThat(s.node(1).disk().durable().last()).isEqualTo(new Position(8, 1));
    assertThat(s.raft(1).commit()).isEqualTo(8);
  }

  @Test
  @Tag("slow")
  void anAcknowledgementWaitsForTheLastPartAndTheFirstOneTruncates() {
    // given: n3 has a tail that no other node has
    Scenario s =
        new Scenario(Scenario.votersUpTo(3), SmallLimits.limits(1 << 30, 8, 1 << 30, 1 << 30));
    s.elects(3).isolates(3).proposes(3, "lost", "lost too").losesAll();
    s.elects(1).losesAll();
    s.on(1, proposed(Collections.nCopies(7, LARGE).toArray(new byte[0][]))).deliversAll();
    s.heals().holdsDisk(3);
    s.effects();

    // when: more than one change holds arrives at once
    s.passes(RaftOptions.DEFAULT.heartbeatInterval()).beats(1).beats(1);

    // then
    assertThat(writes(s))
        .hasSizeGreaterThan(2)
        .extracting(Effect.Persist::truncateFrom)
        .startsWith(2L)
        .endsWith(0L);
    while (s.node(3).disk().unsynced().size() > 1) {
      s.syncsOne(3);
      assertThat(s.inFlight(3, 1)).noneMatch(Message.Replicated.class::isInstance);
    }
    s.syncsOne(3);
    assertThat(s.inFlight(3, 1))
        .filteredOn(Message.Replicated.class::isInstance)
        .singleElement()
        .isInstanceOfSatisfying(
            Message.Replicated.class, ack -> assertThat(ack.matched()).isEqualTo(9));
  }

  @Test
  @Tag("slow")
  void aCrashBetweenTwoPartsLeavesALogThatTheLeaderCanContinue() {
    Scenario s = Scenario.of(3).elects(1).holdsDisk(2).isolates(3);
    s.on(1, proposed(Collections.nCopies(7, LARGE).toArray(new byte[0][])));
    List<Entry> sent = List.copyOf(s.node(1).disk().written().entries().subList(1, 8));
    s.losesAll().arrives(1, 2, new Message.Replicate(1, 1, new Position(1, 1), sent, 1, 0));
    s.syncsOne(2).crashes(2);
    assertThat(s.node(2).disk().durable().last().index()).isBetween(2L, 7L);

    s.starts(2).releasesDisk(2);
    for (int i = 0; i < 12; i++) {
      s.passes(Duration.ofMillis(1)).beats(1);
    }

    assertThat(s.raft(2).last()).isEqualTo(s.raft(1).last());
    assertThat(s.raft(1).commit()).isEqualTo(8);
  }

  private static final long UNAPPLIED_BYTES = 200;

  private static List<Refusal> rejections(Scenario s) {
    return s.effects().stream()
        .filter(effect -> effect instanceof Effect.Refuse)
        .map(effect -> ((Effect.Refuse) effect).refusal())
        .toList();
  }

  /// Found by the simulation of the core (seed 1098512): the others commit them meanwhile.
  @Test
  void aLeaderWhoseOwnDiskIsStuckTakesNoChangesWithoutBound() {
    Scenario s =
        Scenario.ofNewDisks(Scenario.votersUpTo(3), SmallLimits.unappliedBytes(UNAPPLIED_BYTES));
    s.bootstraps().elects(1).beats(1).holdsDisk(1);
    s.effects();

    int taken = 0;
    for (; rejections(s).isEmpty(); taken++) {
      assertThat(taken).as("changes").isLessThan(100);
      s.beats(1).effects();
      s.asksFor(1, new MembershipChange.Readdress(2, "h:" + taken));
    }

    assertThat(taken).isGreaterThan(1);
    assertThat(s.raft(1).load().unappliedBytes()).isBetween(2 * UNAPPLIED_BYTES, 700L);
    s.asksFor(1, new MembershipChange.Readdress(2, "h:again"));
    assertThat(rejections(s)).containsExactly(new Refusal.Overloaded("maxUnappliedBytes"));
    s.releasesDisk(1).beats(1).effects();
    s.asksFor(1, new MembershipChange.Readdress(2, "h:again"));
    assertThat(rejections(s)).isEmpty();
  }
}
