package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Node 1 is drained, and hands over to node 2.
final class TriedSuccessorsTest {

  private static final long SECOND = 1_000_000_000L;

  private final TriedSuccessors tried = new TriedSuccessors();

  @Test
  void aSuccessorThatGivesTheRoleBackAtOnceIsPassedOverForAMinute() {
    tried.offered(2, true, 0);
    tried.observe(2, 0);
    tried.observe(1, SECOND);

    tried.observe(1, 59 * SECOND);
    assertThat(tried.contains(2)).isTrue();

    tried.observe(1, 60 * SECOND);
    assertThat(tried.contains(2)).isFalse();
  }

  @Test
  void aSuccessorThatLedUntilItsRestartMayLeadAgain() {
    tried.offered(2, true, 0);
    tried.observe(2, 0);
    tried.observe(2, 3 * SECOND);

    tried.observe(1, 4 * SECOND);

    assertThat(tried.contains(2)).isFalse();
  }

  @Test
  void aVoterThatDidNotTakeOverIsAskedAgainSoon() {
    tried.offered(2, false, 0);

    tried.observe(1, SECOND);
    assertThat(tried.contains(2)).isTrue();

    tried.observe(1, 2 * SECOND);
    assertThat(tried.contains(2)).isFalse();
  }
}
