package dengine.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.latency.StageTimer;
import dengine.engine.spi.Clock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class CommitSamplerTest {
  private final CommitSampler sampler = new CommitSampler(new StageTimer(Clock.SYSTEM));
  private final List<Long> samples = new ArrayList<>();

  @BeforeEach
  void listen() {
    sampler.timer.listen(samples::add);
  }

  @Test
  void aPipelinedBatchIsTimedFromItsOwnAppend() {
    sampler.update(100, true, 1, 0);
    sampler.update(103, true, 2, 0);
    sampler.update(110, true, 2, 1);
    sampler.update(900, true, 2, 2);
    sampler.update(999, true, 2, 2);

    assertThat(samples).containsExactly(10L, 797L);
  }

  @Test
  void timeSpentAsAFollowerIsNotRecorded() {
    sampler.update(100, true, 1, 0);
    sampler.update(200, false, 2, 1);
    sampler.update(300, false, 2, 2);
    sampler.update(400, true, 3, 2);
    sampler.update(405, true, 3, 3);

    assertThat(samples).containsExactly(5L);
  }
}
