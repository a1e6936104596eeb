package dengine.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class IdleRestartTest extends SumsFixture {

  private static final Duration IDLE = Duration.ofSeconds(4);

  @Test
  void followersThatStopBeforeTheirLeaderKeepTheIdleTime() {
    usesClusterTime = true;
    runAll(1, 1);
    write("1");
    untilAllHave(1);
    int leader = onLeader(Node::id);
    long before = sums.get(leader).time;
    List<Integer> followers = List.of(leader % 3 + 1, (leader + 1) % 3 + 1);
    await().pollDelay(IDLE).until(() -> true);

    followers.forEach(id -> nodes.remove(id).close());
    nodes.remove(leader).close();
    followers.forEach(id -> run(id, 1, 1));
    write("1");

    untilAllHave(2);
    assertThat(sums.get(followers.getFirst()).time - before)
        .isGreaterThanOrEqualTo(IDLE.toMillis());
  }
}
