package dengine.machine.session;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.Completion;
import dengine.engine.NodeException;
import dengine.engine.spi.Clock;
import dengine.raft.Refusal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Which commands share an entry, and what their callers are told.
final class PackerTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private record Sent(List<String> commands, int version, Duration timeout, Completion done) {}

  private final List<Sent> sent = new ArrayList<>();
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final Map<String, Object> outcomes = new HashMap<>();
  private long now;
  private boolean isPermitted = true;
  private @Nullable Error sendFailure;
  private @Nullable Error scheduleFailure;

  private final Clock clock =
      new Clock() {
        @Override
        public long nanoTime() {
          return now;
        }

        @Override
        public long wallMillis() {
          return 0;
        }
      };

  private final Packer packer = new Packer(this::record, this::schedule, clock, () -> isPermitted);

  @Test
  void commandsThatArriveBeforeTheFlushShareAnEntryAndGetTheirOwnResults() {
    load(200, 1);

    submit("first", "a", "", "b");
    runTasks();
    sent.getLast().done.ended(List.of(1, 2, 3), null);

    assertThat(entries()).containsExactly(List.of("first"), List.of("a", "", "b"));
    assertThat(outcomes).isEqualTo(Map.of("a", 1, "", 2, "b", 3));
    assertThat(packer.submitted()).isEqualTo(204);
  }

  @Test
  void aFullPackDoesNotWaitForTheFlush() {
    load(200, 1);

    submit(words(2 + Packer.MAX_COMMANDS));

    assertThat(entries()).map(List::size).containsExactly(1, Packer.MAX_COMMANDS);
  }

  @Test
  void aLargeCommandGoesAloneWithoutOvertakingTheOpenPack() {
    load(200, 1);
    String large = "x".repeat(Packer.MAX_COMMAND_BYTES + 1);

    submit("first", "a", "b", large);

    assertThat(entries()).containsExactly(List.of("first"), List.of("a", "b"), List.of(large));
  }

  @Test
  void commandsWithOtherVersionsOrTimeoutsDoNotShareAnEntry() {
    load(200, 1);

    submit("first", "a", "b");
    packer.submit(new byte[0], 2, TIMEOUT, (result, failure) -> {});
    packer.submit(new byte[0], 2, Duration.ofSeconds(1), (result, failure) -> {});
    runTasks();

    assertThat(entries()).map(List::size).containsExactly(1, 2, 1, 1);
    assertThat(sent).map(Sent::version).containsExactly(1, 1, 2, 2);
    assertThat(sent.getLast().timeout).hasSeconds(1);
  }

  @Test
  void theCommandsOfARejectedPackAreSentAloneInTheRemainingTime() {
    load(200, 1);
    submit("first", "a", "b");
    runTasks();

    now += 1_000_000_000;
    sent.removeLast().done.ended(null, new NodeException.Refused(new Refusal.Invalid("b")));
    runTasks();

    assertThat(entries()).containsExactly(List.of("first"), List.of("a"), List.of("b"));
    assertThat(sent.getLast().timeout).hasSeconds(4);
    assertThat(outcomes).isEmpty();
  }

  @Test
  void aPackThatIsRejectedAtItsDeadlineIsNotSentAgain() {
    load(200, 1);
    submit("first", "a", "b");
    runTasks();
    var overloaded = new NodeException.Refused(new Refusal.Overloaded("backlog"));

    now += TIMEOUT.toNanos();
    sent.getLast().done.ended(null, overloaded);
    runTasks();

    assertThat(sent).hasSize(2);
    assertThat(outcomes).isEqualTo(Map.of("a", overloaded, "b", overloaded));
  }

  @Test
  void aPackEndsNoCommandBeforeItsDeadline() {
    load(200, 1);

    submit("first", "a");
    now += 1_000_000;
    submit("b");
    runTasks();

    assertThat(entries()).containsExactly(List.of("first"), List.of("a", "b"));
    assertThat(sent.getLast().timeout).isEqualTo(TIMEOUT);
  }

  @Test
  void aCommandAfterAPauseDoesNotShareTheDeadlineOfThoseBeforeIt() {
    load(200, 1);

    submit("first", "a", "b");
    now += 200_000_000;
    submit("c", "d");
    runTasks();

    assertThat(entries()).containsExactly(List.of("first"), List.of("a", "b"), List.of("c", "d"));
    assertThat(sent).map(Sent::timeout).containsExactly(TIMEOUT, TIMEOUT.minusMillis(200), TIMEOUT);
  }

  @Test
  void theCallersOfAPackThatCannotBeSentDoNotWaitForever() {
    load(200, 1);
    submit("first", "a", "b");

    sendFailure = new InternalError("no memory");
    runTasks();

    assertThat(outcomes).containsOnlyKeys("a", "b");
    assertThat(outcomes.values()).hasOnlyElementsOfType(NodeException.OutcomeUnknown.class);
  }

  @Test
  void aFlushThatCannotBeScheduledHoldsNoCommandUp() {
    load(200, 1);

    scheduleFailure = new InternalError("no memory");
    submit("first", "a");
    scheduleFailure = null;
    submit("b", "c");
    runTasks();

    assertThat(entries()).containsExactly(List.of("first"), List.of("a"), List.of("b", "c"));
  }

  @Test
  void aPackThatMayHaveBeenAppliedIsNotSentAgain() {
    load(200, 1);
    submit("first", "a", "b");
    runTasks();
    var unknown = new NodeException.OutcomeUnknown("lost");

    sent.getLast().done.ended(null, unknown);
    runTasks();

    assertThat(sent).hasSize(2);
    assertThat(outcomes).isEqualTo(Map.of("a", unknown, "b", unknown));
  }

  @Test
  void commandsBeyondWhatTheMachineHasLatelyAppliedInAWindowGoAlone() {
    load(200, 4);

    submit(words(60));
    runTasks();

    assertThat(entries()).filteredOn(entry -> entry.size() == 1).hasSize(1 + 10);
  }

  @Test
  void nothingIsPackedUnderALightLoadOrWithoutPermission() {
    load(Packer.MIN_IN_FLIGHT - 1, 1);
    submit(words(10));
    assertThat(sent).hasSize(10);

    isPermitted = false;
    load(200, 1);
    submit(words(10));

    assertThat(sent).hasSize(10);
  }

  /// Has so many commands in flight, and applies them within so many windows.
  private void load(int commands, int windows) {
    submit(words(commands));
    sent.forEach(entry -> entry.done.ended(0, null));
    sent.clear();
    outcomes.clear();
    now += windows * Packer.WINDOW_NANOS;
  }

  private static String[] words(int count) {
    return IntStream.range(0, count).mapToObj(i -> "word-" + i).toArray(String[]::new);
  }

  private void submit(String... commands) {
    for (String command : commands) {
      Completion done =
          (result, failure) -> outcomes.put(command, failure == null ? result : failure);
      packer.submit(command.getBytes(StandardCharsets.UTF_8), 1, TIMEOUT, done);
    }
  }

  private void record(byte[] payload, boolean isPack, int version, Duration time, Completion done) {
    if (sendFailure != null) {
      throw sendFailure;
    }
    byte[] entry = new byte[Envelope.BYTES + payload.length];
    System.arraycopy(payload, 0, entry, Envelope.BYTES, payload.length);
    new Envelope(1, version, 1, 1, 1, 0, isPack).writeInto(entry);
    List<String> commands =
        Envelope.commands(entry).stream()
            .map(it -> new String(it, StandardCharsets.UTF_8))
            .toList();
    sent.add(new Sent(commands, version, time, done));
  }

  private void schedule(Runnable task) {
    if (scheduleFailure != null) {
      throw scheduleFailure;
    }
    tasks.add(task);
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  private List<List<String>> entries() {
    return sent.stream().map(Sent::commands).toList();
  }
}
