package dengine.grpc.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EventBudgetTest {

  private final List<Integer> woken = new ArrayList<>();
  private final EventBudget budget = new EventBudget(100, Runnable::run, before -> {});

  @Test
  void watchesThatFindNoCapacityAreWokenInTurn() {
    assertThat(budget.take(60, () -> woken.add(0))).isTrue();
    assertThat(budget.take(50, () -> woken.add(1))).isFalse();
    assertThat(budget.take(50, () -> woken.add(2))).isFalse();
    assertThat(woken).isEmpty();

    budget.give(60);
    assertThat(woken).containsExactly(1);
    budget.wakeOne();
    assertThat(woken).containsExactly(1, 2);
    assertThat(budget.unread()).isZero();
  }

  @Test
  void anEventLargerThanTheWholeBudgetIsSentAlone() {
    assertThat(budget.take(500, () -> woken.add(0))).isTrue();
    assertThat(budget.take(1, () -> woken.add(1))).isFalse();
    budget.give(500);
    assertThat(woken).containsExactly(1);
  }

  @Test
  void eventsThatWaitCountOnceHoweverManyWatchesHaveThem() {
    assertThat(budget.park("shared", 60)).isTrue();
    assertThat(budget.park("shared", 60)).isTrue();
    budget.unpark("shared", 60);
    assertThat(budget.park("other", 2000)).isFalse();

    budget.unpark("shared", 60);
    assertThat(budget.park("other", 2000)).isTrue();
  }
}
