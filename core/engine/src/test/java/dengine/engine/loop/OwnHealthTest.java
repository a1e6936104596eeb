package dengine.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.replica.Checkpoint;
import dengine.engine.replica.DigestComparison;
import dengine.engine.replica.Health;
import dengine.engine.replica.PeerReport;
import dengine.engine.replica.PeerReports;
import dengine.fixtures.TestSeed;
import dengine.raft.ClusterVersion;
import dengine.raft.Membership;
import dengine.raft.Message;
import dengine.raft.Position;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class OwnHealthTest {

  private static final Membership THREE = Membership.of(1, 2, 3);
  private static final long SECOND = 1_000_000_000L;

  private final PeerReports reports = new PeerReports();
  private final DigestComparison digests = new DigestComparison(1);
  private final OwnHealth own = new OwnHealth(1, reports);

  @Test
  void anOutvotedNodeLeavesServiceOnlyOnceAMajorityHasHeardOfIt() {
    checkpoint(10, 666);
    hear(2, Health.AGREES, 0, new Checkpoint(10, 7));
    hear(3, Health.AGREES, 0, new Checkpoint(10, 7));
    assertThat(own.health()).isEqualTo(Health.SUSPECT);

    hear(2, Health.AGREES, own.suspicion());
    assertThat(own.mustLeaveService(THREE)).isFalse();
    hear(3, Health.AGREES, own.suspicion());

    assertThat(own.mustLeaveService(THREE)).isTrue();
  }

  @Test
  void anOlderAgreementClearsNeitherASuspicionNorADispute() {
    Checkpoint older = new Checkpoint(9, 1);
    checkpoint(9, 1);
    checkpoint(10, 666);
    hear(2, Health.AGREES, 0, older, new Checkpoint(10, 7));
    own.tick(THREE, 6 * SECOND);

    hear(2, Health.AGREES, 0, older);
    assertThat(own.health()).isEqualTo(Health.DISPUTED);
    hear(3, Health.AGREES, 0, older, new Checkpoint(10, 7));
    hear(3, Health.AGREES, 0, older);

    assertThat(own.health()).isEqualTo(Health.SUSPECT);
  }

  @Test
  void aSecondSuspectKeepsServingSoThatAMajorityDoes() {
    own.failedRecount("rot", 0);

    hear(2, Health.SUSPECT, own.suspicion());
    hear(3, Health.AGREES, own.suspicion());

    assertThat(own.mustLeaveService(THREE)).isFalse();
    assertThat(own.mayServe()).isTrue();
  }

  @Test
  void equalDigestsDoNotClearAFailedRecount() {
    own.failedRecount("rot", 0);
    checkpoint(10, 7);

    hear(2, Health.AGREES, 0, new Checkpoint(10, 7));

    assertThat(own.health()).isEqualTo(Health.SUSPECT);
  }

  @Test
  void aDifferenceWaitsForTheThirdVoterBeforeItIsADispute() {
    checkpoint(10, 7);
    hear(2, Health.AGREES, 0, new Checkpoint(10, 666));

    own.tick(THREE, 4 * SECOND);
    assertThat(own.health()).isEqualTo(Health.NOT_COMPARED);
    own.tick(THREE, 6 * SECOND);
    assertThat(own.health()).isEqualTo(Health.DISPUTED);
    hear(3, Health.AGREES, 0, new Checkpoint(10, 7));

    assertThat(own.health()).isEqualTo(Health.AGREES);
    assertThat(own.isOutvoted(2)).isTrue();
  }

  @Test
  void aCopyOfADisputedStateIsNoEvidenceUntilAnotherNodeMatchesIt() {
    checkpoint(5, 1);
    hear(2, Health.DISPUTED, 0, new Checkpoint(9, 666));
    own.copied(2, 10, 0);
    checkpoint(10, 666);

    hear(2, Health.DISPUTED, 0, new Checkpoint(10, 666));
    hear(3, Health.DISPUTED, 0, new Checkpoint(5, 1), new Checkpoint(10, 7));
    own.tick(THREE, SECOND);
    assertThat(own.reported()).isEqualTo(Health.DISPUTED);
    assertThat(own.isOutvoted(3)).isFalse();
    checkpoint(11, 8);
    hear(3, Health.DISPUTED, 0, new Checkpoint(11, 8));

    assertThat(own.isWitness()).isTrue();
  }

  @Test
  void aCopyCountsOnceAllVotersHaveBeenPresentAndUndisputedForAWhile() {
    hear(2, Health.DISPUTED, 0, new Checkpoint(9, 666));
    own.copied(2, 10, 0);
    hear(2, Health.NOT_COMPARED, 0);
    own.tick(THREE, 60 * SECOND);
    assertThat(own.isWitness()).isFalse();

    hear(3, Health.NOT_COMPARED, 0);
    own.tick(THREE, 70 * SECOND);
    assertThat(own.isWitness()).isFalse();
    own.tick(THREE, 80 * SECOND);

    assertThat(own.isWitness()).isTrue();
  }

  @Test
  void aCopyOfACopyIsNotConfirmedByTheOriginal() {
    hear(2, Health.DISPUTED, 0);
    own.copied(2, 10, 0);
    checkpoint(10, 666);

    hear(3, Health.DISPUTED, 0, new Checkpoint(10, 666));
    own.tick(THREE, 60 * SECOND);

    assertThat(own.isWitness()).isFalse();
  }

  @Test
  void aCopyStaysInDoubtWhileAWitnessDiffersFromIt() {
    hear(2, Health.DISPUTED, 0);
    own.copied(2, 10, 0);
    checkpoint(10, 666);
    PeerReport right = report(Health.NOT_COMPARED, 0, new Checkpoint(10, 7));
    reports.add(3, right, 0);

    digests.compare(3, right, THREE).forEach(result -> own.compared(result, 20 * SECOND));
    own.tick(THREE, 21 * SECOND);

    assertThat(own.isWitness()).isFalse();
  }

  @Test
  void aCopyCanBeOutvoted() {
    hear(2, Health.DISPUTED, 0);
    own.copied(2, 10, 0);
    checkpoint(10, 666);

    hear(2, Health.AGREES, 0, new Checkpoint(10, 7));
    hear(3, Health.AGREES, 0, new Checkpoint(10, 7));

    assertThat(own.health()).isEqualTo(Health.SUSPECT);
  }

  @Test
  void onlySuspectsAreEvidenceAgainstTheDigest() {
    own.failedRecount("rot", 0);
    hear(2, Health.QUARANTINED, 0);
    hear(3, Health.QUARANTINED, 0);
    assertThat(own.isDigestFaulty(THREE)).isFalse();

    hear(3, Health.SUSPECT, 0);

    assertThat(own.isDigestFaulty(THREE)).isTrue();
  }

  @Test
  void copiesDoNotKeepEachOtherInDoubt() {
    hear(2, Health.DISPUTED, 0);
    hear(3, Health.DISPUTED, 0);
    own.copied(2, 10, 0);

    own.tick(THREE, 20 * SECOND);

    assertThat(own.isWitness()).isTrue();
  }

  @Test
  void aDisputeLastsUntilTheLastDifferingStateIsGone() {
    checkpoint(10, 7);
    Membership five = Membership.of(1, 2, 3, 4, 5);
    for (int peer : List.of(2, 3)) {
      PeerReport report = report(Health.AGREES, 0, new Checkpoint(10, 666));
      reports.add(peer, report, 0);
      digests.compare(peer, report, five).forEach(result -> own.compared(result, 0));
    }

    own.forget(2);
    own.tick(five, 6 * SECOND);
    assertThat(own.health()).isEqualTo(Health.DISPUTED);
    hear(3, Health.DISPUTED, 0); // it has installed this node's snapshot
    own.tick(five, 7 * SECOND);

    assertThat(own.health()).isEqualTo(Health.NOT_COMPARED);
  }

  @Test
  void learnersCannotOutvoteAVoter() {
    Membership withLearners = new Membership(List.of(1), List.of(), List.of(2, 3));
    digests.add(new Checkpoint(10, 7), withLearners);
    PeerReport other = report(Health.AGREES, 0, new Checkpoint(10, 666));

    digests.compare(2, other, withLearners);
    List<DigestComparison.Result> results = digests.compare(3, other, withLearners);

    assertThat(results.getFirst().verdict()).isEqualTo(DigestComparison.Verdict.AGREES);
  }

  @Test
  void anAgreementExpires() {
    checkpoint(10, 7);
    hear(2, Health.AGREES, 0, new Checkpoint(10, 7));

    own.tick(THREE, 31 * SECOND);

    assertThat(own.health()).isEqualTo(Health.NOT_COMPARED);
    assertThat(own.agreedIndex()).isEqualTo(10);
  }

  @Test
  void reportsSurviveEncodingAndNoCorruptOneThrows() {
    PeerReport report = report(Health.VERIFYING, -5, new Checkpoint(1, -1), new Checkpoint(2, 3));
    Message.Transfer.Piece carrier = (Message.Transfer.Piece) report.toMessage();
    SplittableRandom random = new SplittableRandom(TestSeed.get());

    assertThat(PeerReport.of(carrier)).contains(report);
    for (int i = 0; i < 5_000; i++) {
      byte[] bytes = Arrays.copyOf(carrier.bytes(), 1 + random.nextInt(2 * carrier.bytes().length));
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      PeerReport.of(new Message.Transfer.Piece(0, Position.ORIGIN, carrier.fingerprint(), 0, bytes))
          .ifPresent(read -> assertThat(PeerReport.of(read.toMessage())).contains(read));
    }
  }

  private void checkpoint(long index, long digest) {
    own.compared(digests.add(new Checkpoint(index, digest), THREE), 0);
  }

  private void hear(int peer, Health health, long heard, Checkpoint... latest) {
    PeerReport report = report(health, heard, latest);
    reports.add(peer, report, 0);
    digests.compare(peer, report, THREE).forEach(result -> own.compared(result, 0));
  }

  private static PeerReport report(Health health, long heard, Checkpoint... latest) {
    return new PeerReport(
        "0.3.0",
        new ClusterVersion(2, 2),
        true,
        health,
        1,
        0,
        heard,
        4,
        new PeerReport.Acknowledged(1, 2, 3),
        false,
        List.of(latest),
        List.of());
  }
}
