package dengine.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.application.ServiceRelease;
import dengine.engine.application.ServiceRelease.Trait;
import dengine.engine.replica.MemberReleases;
import dengine.engine.replica.PeerReport;
import dengine.engine.replica.PeerReports;
import dengine.engine.replica.ReleaseReport;
import dengine.engine.replica.SnapshotTurn;
import dengine.raft.ClusterVersion;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Which voters should take over from node 1 in a mixed cluster.
final class ReleaseRuleTest {
  private static final ServiceRelease FIRST = shop(1);
  private static final ServiceRelease SECOND = shop(1, 2);
  private static final ServiceRelease THIRD = shop(1, 2, 3);
  private static final ServiceRelease BRANCH = shop(1, 4);
  private static final ServiceRelease SERVER =
      ServiceRelease.of(Map.of(), Set.of(Trait.SERVER), Set.of());

  private final PeerReports reports = new PeerReports();
  private final MemberReleases releases = new MemberReleases(1, reports);

  @Test
  void aReleaseNeedsAMajorityThatHasAllOfIt() {
    assertThat(dueAmong(FIRST, FIRST, FIRST, SECOND, SECOND)).isEmpty();
    assertThat(dueAmong(FIRST, FIRST, SECOND, SECOND)).isEmpty();
    assertThat(dueAmong(FIRST, FIRST, SECOND, THIRD, SECOND)).containsExactly(3, 5);
    assertThat(dueAmong(FIRST, SECOND, BRANCH)).isEmpty();
    assertThat(dueAmong(SECOND, FIRST, FIRST)).isEmpty();
  }

  @Test
  void aMajorityTakesOverEvenIfItLacksSomething() {
    assertThat(dueAmong(BRANCH, SECOND, THIRD)).containsExactly(2);
    assertThat(dueAmong(BRANCH, FIRST, SECOND, SECOND, SECOND)).containsExactly(3, 4, 5);
    assertThat(rule(5, 5).replacementsFor(1)).as("with a disputed voter").isEmpty();
  }

  @Test
  void transfersNeverLoopAmongFiveVoters() {
    List<ServiceRelease> kinds =
        List.of(
            FIRST,
            SECOND,
            BRANCH,
            shop(1, 2, 4),
            SERVER,
            shopThat(Trait.EAGER, 1, 2, 5),
            shopThat(Trait.EAGER, 1, 4, 6),
            shopThat(Trait.LACKS_INDEX, 1, 2),
            shopThat(Trait.ENDS_ROLLBACK, 1, 4));
    checkEveryMix(kinds, List.of());
  }

  private void checkEveryMix(List<ServiceRelease> kinds, List<ServiceRelease> mix) {
    if (mix.size() < 5) {
      for (int i = 0; i < kinds.size(); i++) {
        checkEveryMix(
            kinds.subList(i, kinds.size()),
            Stream.concat(mix.stream(), Stream.of(kinds.get(i))).toList());
      }
      return;
    }
    var unused = dueAmong(mix.toArray(ServiceRelease[]::new));
    ReleaseRule rule = rule(5);
    List<Integer> leaders = rule.voters();
    for (int transfers = 0; transfers < 5; transfers++) {
      leaders =
          leaders.stream()
              .flatMap(id -> Stream.of(rule.replacementsFor(id), rule.eagerToReplace(id)))
              .flatMap(List::stream)
              .distinct()
              .toList();
    }
    assertThat(leaders).as("%s", mix.stream().map(ServiceRelease::name).toList()).isEmpty();
  }

  @Test
  void serversDoNotCountAndYieldToAnyApplication() {
    assertThat(dueAmong(FIRST, SECOND, SECOND, SERVER, SERVER)).containsExactly(2, 3);
    assertThat(dueAmong(SERVER, SERVER, FIRST)).containsExactly(3);
    assertThat(dueAmong(SERVER, FIRST, SECOND)).containsExactly(2);
    assertThat(dueAmong(SERVER, SECOND, BRANCH)).containsExactly(2, 3);
    assertThat(dueAmong(SERVER, SERVER, SERVER)).isEmpty();
  }

  @Test
  void aPeerKeepsItsReleaseWhileItStartsButNotIfItReturnsWithoutReportingOne() {
    assertThat(dueAmong(FIRST, SECOND, SECOND)).containsExactly(2, 3);

    receive(3, Optional.of(new ReleaseReport(0, 0, 0, Optional.empty())));
    assertThat(rule(3).replacementsFor(1)).contains(2);
    assertThat(releases.isCurrent(3)).isFalse();

    receive(3, Optional.empty());
    assertThat(rule(3).replacementsFor(1)).isEmpty();
    assertThat(releases.isCurrent(3)).isTrue();
  }

  private List<Integer> dueAmong(ServiceRelease... voters) {
    releases.setOwn(voters[0]);
    for (int id = 2; id <= voters.length; id++) {
      ServiceRelease its = voters[id - 1];
      receive(id, Optional.of(new ReleaseReport(its.hash(), 0, 0, Optional.of(its))));
    }
    return rule(voters.length).replacementsFor(1);
  }

  private ReleaseRule rule(int voters, Integer... disputed) {
    return new ReleaseRule(
        releases, IntStream.rangeClosed(1, voters).boxed().toList(), Set.of(disputed));
  }

  private void receive(int peer, Optional<ReleaseReport> services) {
    PeerReport sent = Reports.of("1.0.0", ClusterVersion.OLDEST, SnapshotTurn.NONE, services);
    PeerReport report = PeerReport.of(sent.toMessage()).orElseThrow();
    reports.add(peer, report, 0);
    releases.reported(peer, report);
  }

  private static ServiceRelease shopThat(Trait trait, Integer... features) {
    return ServiceRelease.of(Map.of("shop", Set.of(features)), Set.of(trait), Set.of());
  }

  private static ServiceRelease shop(Integer... features) {
    return ServiceRelease.of(Map.of("shop", Set.of(features)), Set.of(), Set.of());
  }
}
