package dengine.client.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.ClusterUnavailableException;
import dengine.proto.v1.Command;
import dengine.proto.v1.Get;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// How soon a client with the default options reacts, measured on a clock that the test advances.
final class TimersTest {

  private static final ClientCommand<String> READ =
      new ClientCommand<>(
          ClientCommand.Kind.ANY_READ,
          Command.newBuilder().setGet(Get.getDefaultInstance()).build(),
          reply -> "");

  private final TimedLoop loop = new TimedLoop();

  @Test
  void aCallFailsExactlyAtItsDeadline() {
    CompletableFuture<String> read = connect("down:1").submit(READ, Duration.ofMillis(300));

    loop.advance(Duration.ofMillis(299));
    assertThat(read).isNotDone();
    loop.advance(Duration.ofMillis(1));

    assertThatThrownBy(() -> read.getNow("")).hasCauseInstanceOf(ClusterUnavailableException.class);
  }

  @Test
  void aServerThatStaysDownIsDialledAtLeastOnceASecond() {
    connect("down:1");

    for (int second = 0; second < 60; second++) {
      loop.dialled.clear();
      loop.advance(Duration.ofSeconds(1));

      assertThat(loop.dialled).as("second %d", second).isNotEmpty();
    }
  }

  @Test
  void aSilentServerLosesItsReadsWithinOneSecondAndItsConnectionWithinThree() {
    SilentChannel first = new SilentChannel();
    SilentChannel second = new SilentChannel();
    loop.servers.putAll(Map.of("first:1", first, "second:1", second));
    CallDispatcher dispatcher = connect("first:1", "second:1");
    loop.execute(() -> first.welcome(1));
    CompletableFuture<String> unused = dispatcher.submit(READ, Duration.ofMinutes(1));
    loop.execute(() -> second.welcome(2));
    loop.runSteps();
    assertThat(first.commands).anyMatch(Command::hasGet);
    assertThat(second.commands).noneMatch(Command::hasGet);

    loop.advance(Duration.ofSeconds(1));
    assertThat(second.commands).anyMatch(Command::hasGet);
    assertThat(first.isShutdown()).isFalse();

    loop.advance(Duration.ofSeconds(2));
    assertThat(first.isShutdown()).isTrue();
  }

  private CallDispatcher connect(String... addresses) {
    CallDispatcher dispatcher = new CallDispatcher(List.of(addresses), ClientOptions.DEFAULT, loop);
    loop.runSteps();
    return dispatcher;
  }

  /// A loop whose time passes only in [#advance]. Only the addresses in [#servers] are reachable.
  private static final class TimedLoop extends SteppedLoop {

    private record Timer(long due, Runnable step, Future<?> handle) {}

    final Map<String, ManagedChannel> servers = new HashMap<>();
    final List<String> dialled = new ArrayList<>();
    private final Queue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::due));
    private long now;

    void advance(Duration time) {
      long end = now + time.toNanos();
      runSteps();
      while (!timers.isEmpty() && timers.element().due() <= end) {
        Timer timer = timers.remove();
        now = Math.max(now, timer.due());
        if (!timer.handle().isCancelled()) {
          execute(timer.step());
          runSteps();
        }
      }
      now = end;
    }

    @Override
    public long nanoTime() {
      return now;
    }

    /// The largest value, which gives the longest waits.
    @Override
    public long random(long bound) {
      return bound - 1;
    }

    @Override
    public Future<?> schedule(Runnable step, long delayNanos) {
      Future<?> handle = new CompletableFuture<>();
      timers.add(new Timer(now + delayNanos, step, handle));
      return handle;
    }

    @Override
    public Future<?> scheduleAtFixedRate(Runnable step, long periodNanos) {
      Future<?> handle = new CompletableFuture<>();
      repeat(step, periodNanos, handle);
      return handle;
    }

    private void repeat(Runnable step, long periodNanos, Future<?> handle) {
      Runnable once =
          () -> {
            step.run();
            repeat(step, periodNanos, handle);
          };
      timers.add(new Timer(now + periodNanos, once, handle));
    }

    @Override
    public void dial(
        String address, int attempt, Consumer<ManagedChannel> connected, Consumer<String> failed) {
      dialled.add(address);
      ManagedChannel server = servers.get(address);
      execute(server == null ? () -> failed.accept("refused") : () -> connected.accept(server));
    }
  }
}
