package dengine.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.spi.MemoryBudget;
import io.netty.util.internal.PlatformDependent;
import org.junit.jupiter.api.Test;

final class RequestMemoryTest {

  private final RequestMemory memory = new RequestMemory(20 << 20, 1 << 30, 1 << 30);

  @Test
  void theLessIsLeftTheLessAnyoneMayHave() {
    assertThat(memory.hasCapacityFor(900_000, 1 << 20)).isTrue();
    memory.process(800_000);
    assertThat(memory.hasCapacityFor(800_000, 1 << 20)).as("has most of it already").isFalse();
    assertThat(memory.hasCapacityFor(0, 1 << 20)).as("has nothing").isTrue();
  }

  @Test
  void smallCommandsAreServedEvenIfOthersDoNotReadTheirResponses() {
    memory.process(10 << 20);

    assertThat(memory.hasCapacityFor(0, 1000)).isTrue();
    assertThat(memory.hasCapacityFor(0, 1 << 20)).isFalse();
    assertThat(memory.hasCapacityFor(1 << 20, 1000)).isFalse();
  }

  @Test
  void onlyWaitingRequestsMakeItFullNotResponses() {
    memory.countUnread(null, 3 << 20);
    assertThat(memory.isFull()).isFalse();
    memory.hold(3 << 19);
    assertThat(memory.isFull()).isTrue();
    memory.process(1 << 20);
    assertThat(memory.isFull()).isFalse();
  }

  @Test
  void aSmallerBudgetShrinksTheLimitsForHeapAndDirectMemory() {
    RequestMemory whole = new RequestMemory(MemoryBudget.wholeHeap());

    RequestMemory half = new RequestMemory(MemoryBudget.wholeHeap().dividedBy(2));

    assertThat(whole.limit()).isEqualTo(MemoryBudget.wholeHeap().heapBytes() / 20);
    assertThat(whole.maxArrivingBytes()).isEqualTo(PlatformDependent.maxDirectMemory() / 4);
    assertThat(whole.maxEventBytes()).isEqualTo(PlatformDependent.maxDirectMemory() / 8);
    assertThat(half.limit()).isEqualTo(whole.limit() / 2);
    assertThat(half.maxArrivingBytes()).isEqualTo(whole.maxArrivingBytes() / 2);
    assertThat(half.maxEventBytes()).isEqualTo(whole.maxEventBytes() / 2);
  }
}
