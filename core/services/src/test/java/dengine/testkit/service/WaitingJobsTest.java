package dengine.testkit.service;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.time.LocalTime.NOON;
import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dengine.api.service.Command;
import dengine.kv.rows.RowBatch;
import dengine.machine.Row;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import dengine.tables.retries.RetryTables;
import dengine.tables.runner.Payload;
import dengine.tables.transaction.Keys;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Jobs and timers that meet a pause, a wrong clock, an unfinished rollout or a fatal handler. The
/// leader starts at midnight on day 1,000.
final class WaitingJobsTest {
  private static final String DAILY_ID = "dengine:daily:log";

  record Diary(Table<Long, Integer> lines) {
    void add(long number) {
      lines.insert(lines.size(), (int) number);
    }
  }

  record Lines() implements Command<List<Integer>> {}

  record SetTimers(int count) implements Command<Void> {}

  record Write(int number) {}

  record Walk() {}

  private int fatal = -1;
  private ScriptedLeader leader;

  private final Service<Diary, Void> plain = diary("diary");

  private final Service<Diary, Void> daily =
      plain.daily("log", NOON, UTC, (diary, date, context) -> diary.add(date.toEpochDay()));

  private Service<Diary, Void> diary(String name) {
    return Service.transactional(name, Diary.class)
        .command(
            Lines.class, (diary, lines, it) -> diary.lines.rows().stream().map(Row::value).toList())
        .timer(
            Write.class,
            (diary, write, context) -> {
              diary.add(write.number);
              if (write.number == fatal) {
                leader.isDead = true;
              }
            })
        .rowJob(
            Walk.class,
            (diary, walk) -> diary.lines.rows(),
            (diary, walk, row, it) -> diary.add(-1))
        .action(
            SetTimers.class,
            (diary, set, context) ->
                IntStream.range(0, set.count)
                    .forEach(
                        i -> context.schedule("t%04d".formatted(i), ofSeconds(5), new Write(i))));
  }

  private List<Integer> lines() {
    return leader.submit(new Lines());
  }

  private static List<Integer> range(int from, int to) {
    return IntStream.range(from, to).boxed().toList();
  }

  private void miss(int days) {
    leader = new ScriptedLeader(daily);
    leader.takeOver(plain);
    leader.advance(ofDays(days));
    leader.takeOver(daily);
  }

  @Test
  void sevenMissedDatesRunByThemselves() {
    miss(7);

    assertThat(lines()).isEqualTo(range(1000, 1007));
    assertThat(leader.warnings()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anOperatorRunsOrSkipsMoreOfThem(boolean runs) {
    miss(8);
    leader.advance(ofMinutes(5));
    assertThat(lines()).isEmpty();
    assertThat(leader.failedTimers()).containsExactly(DAILY_ID);
    assertThat(leader.warnings())
        .contains("8 dates from 1972-09-27 to 1972-10-04", "retry-timer diary " + DAILY_ID);

    leader.send(new Payload.OfPause(true));
    leader.send(new Payload.OfTimer(DAILY_ID, runs));
    leader.takeOver(daily);
    leader.send(new Payload.OfPause(false));
    leader.advance(ofDays(1));

    assertThat(lines()).isEqualTo(range(runs ? 1000 : 1008, 1009));
    assertThat(leader.warnings()).isEmpty();
  }

  @Test
  void aClockThatWasAheadForAMomentHasNoEffect() {
    leader = new ScriptedLeader(daily);
    leader.clockError = ofDays(365);
    leader.advance(ofSeconds(5));
    assertThat(leader.warnings()).contains("If the clocks are wrong");

    leader.clockError = ZERO;
    leader.advance(ofMinutes(5));
    assertThat(lines()).isEmpty();
    assertThat(leader.warnings()).isEmpty();

    leader.advance(ofDays(2));
    assertThat(lines()).isEqualTo(range(1000, 1002));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aJobThatWasAddedWhileTheClockWasAheadDoesNotStopSilently(boolean runs) {
    leader = new ScriptedLeader(plain);
    leader.clockError = ofDays(20);
    leader.takeOver(daily);
    leader.clockError = ZERO;
    leader.advance(ofSeconds(1));
    assertThat(leader.warnings()).contains("ahead of the clock", "20 dates");

    leader.send(new Payload.OfTimer(DAILY_ID, runs));
    leader.takeOver(daily);
    assertThat(leader.warnings()).isEmpty();
    leader.advance(ofDays(22));

    assertThat(lines()).isEqualTo(range(runs ? 1000 : 1020, 1022));
  }

  @Test
  void anApprovalOfMissedDatesDoesNotHideThatTheJobIsAheadOfACorrectedClock() {
    leader =
        new ScriptedLeader(
            plain.daily(
                "log",
                NOON,
                UTC,
                (diary, date, it) ->
                    diary.add(date.toEpochDay() == 1015 ? Long.parseLong("a bug") : 0)));
    leader.clockError = ofDays(20);
    leader.advance(ofSeconds(5));
    leader.send(new Payload.OfTimer(DAILY_ID, true));
    leader.advance(ofSeconds(5));
    assertThat(lines()).hasSize(15);

    leader.clockError = ZERO;
    leader.advance(ofSeconds(5));

    assertThat(leader.warnings()).contains("ahead of the clock", "15 dates");
  }

  @Test
  void aDecisionToWaitForADateDoesNotApproveRunningItLate() {
    leader = new ScriptedLeader(plain);
    leader.clockError = ofDays(20);
    leader.takeOver(daily);
    leader.clockError = ZERO;
    leader.advance(ofSeconds(1));
    leader.send(new Payload.OfTimer(DAILY_ID, false));

    leader.clockError = ofDays(40);
    leader.advance(ofSeconds(5));

    assertThat(lines()).isEmpty();
    assertThat(leader.warnings()).contains("has missed the 20 dates");
  }

  @Test
  void aPauseHoldsBackNeitherAOneTimeJobNorItsContinuation() {
    leader = new ScriptedLeader(plain);
    leader.submit(new SetTimers(1));
    leader.send(new Payload.OfPause(true));
    leader.advance(ofMinutes(1));

    leader.takeOver(
        plain
            .once("first", (diary, context) -> diary.add(1))
            .once("second", (diary, context) -> context.schedule("walk", ZERO, new Walk()))
            .once("third", (diary, context) -> diary.add(3)));
    leader.advance(ofSeconds(2));

    assertThat(lines()).containsExactly(1, -1, 3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void noCommandOvertakesAOneTimeJobThatFails(boolean isCanceled) {
    var isBroken = new AtomicBoolean(true);
    leader = new ScriptedLeader(plain);
    leader.takeOver(
        plain.once(
            "cents", (diary, it) -> diary.add(Long.parseLong(isBroken.get() ? "one" : "1"))));
    leader.advance(ofSeconds(5));
    assertThatThrownBy(this::lines).hasMessageContaining("cancel-timer diary dengine:once:cents");
    assertThat(leader.warnings()).contains("must run before any command");

    if (isCanceled) {
      leader.send(new Payload.OfTimer("dengine:once:cents", false));
    } else {
      isBroken.set(false);
      leader.advance(ofSeconds(2));
    }

    assertThat(lines()).isEqualTo(isCanceled ? List.of() : List.of(1));
  }

  @Test
  void nothingOvertakesAOneTimeJobThatWaitsForTheContinuationOfAnEarlierOne() {
    record Step() {}
    var isBroken = new AtomicBoolean(true);
    var release =
        plain
            .timer(
                Step.class,
                (diary, step, it) -> diary.add(Long.parseLong(isBroken.get() ? "one" : "-1")))
            .once("first", (diary, context) -> context.schedule("step", ZERO, new Step()))
            .once("second", (diary, context) -> diary.add(-2));
    leader = new ScriptedLeader(plain);
    leader.submit(new SetTimers(1));
    for (int election = 0; election < 2; election++) {
      leader.takeOver(release);
      leader.advance(ofSeconds(10));
      assertThatThrownBy(this::lines).hasMessageContainingAll("once:second", "timer \"step\"");
    }

    isBroken.set(false);
    leader.advance(ofMinutes(1));

    assertThat(lines()).containsExactly(-1, -2, 0);
    assertThat(leader.warnings()).isEmpty();
  }

  @Test
  void noCommandOvertakesAOneTimeJobWhoseIndexHasFailed() {
    record Note(String text) {}
    record Notes(Table<Long, Note> notes) {}
    TableIndex byText = TableIndex.unique("notes", "text");
    leader =
        new ScriptedLeader(
            Service.transactional("notes", Notes.class)
                .index(byText)
                .command(Lines.class, (state, lines, context) -> List.of())
                .once("count", (state, context) -> state.notes.by(byText).count()));

    leader.failIndexes("has conflicts");
    leader.advance(ofSeconds(5));

    assertThatThrownBy(this::lines).hasMessageContainingAll("once:count", "has conflicts");
  }

  @Test
  void aMigrationWaitsForTheRolloutTheClusterVersionAndThePause() {
    var seeded = plain.once("seed", (diary, context) -> diary.add(1));
    leader = new ScriptedLeader(seeded);
    leader.permitsNewRows = false;
    leader.obstacleToMigration = Optional.of("node 3 lacks it");
    leader.takeOver(
        seeded.migration("copy", it -> it.lines.rows(), (it, row, context) -> it.add(2)));
    assertThat(leader.warnings()).contains("migration copy waits", "3.10");

    leader.permitsNewRows = true;
    leader.advance(ofSeconds(1));
    assertThat(leader.warnings()).contains("node 3 lacks it");

    leader.send(new Payload.OfPause(true));
    leader.obstacleToMigration = Optional.empty();
    assertThat(lines()).containsExactly(1);

    leader.send(new Payload.OfPause(false));
    leader.advance(ofSeconds(1));
    assertThat(lines()).containsExactly(1, 2);
  }

  @Test
  void theNextDateDoesNotRestartAJobThatWaitsForSpace() {
    record Rest() {}
    record Copy() {}
    var release =
        plain
            .once("seed", (diary, context) -> List.of(1, 2, 3).forEach(diary::add))
            .timer(Rest.class, (diary, rest, context) -> {})
            .rowJob(
                Copy.class,
                (diary, copy) -> diary.lines.rows().before(3L),
                (diary, copy, row, context) -> {
                  diary.add(-row.value());
                  leader.isFull = diary.lines.size() == 5 && fatal == 0;
                })
            .daily(
                "copy",
                NOON,
                UTC,
                (diary, date, context) -> {
                  context.schedule("copy", ZERO, new Copy());
                  context.schedule("a-rest", ZERO, new Rest());
                });
    leader = new ScriptedLeader(release);
    fatal = 0;
    leader.clockError = ofDays(1);
    leader.advance(ofSeconds(2));
    assertThat(lines()).containsExactly(1, 2, 3, -1);

    leader.clockError = ofDays(2);
    leader.advance(ofSeconds(2));
    fatal = -1;
    leader.isFull = false;
    leader.advance(ofSeconds(5));

    assertThat(lines()).containsExactly(1, 2, 3, -1, -2, -3, -1, -2, -3);
  }

  /// As with a time zone that the leader's JDK lacks.
  @Test
  void aRowWhoseKeyCannotBeReadIsSetAside() {
    leader = new ScriptedLeader(plain);
    byte[] key = Keys.concat(Keys.rowsOf("lines"), new byte[] {(byte) 0x84});
    leader.store(new RowBatch.Write(key, new byte[] {0, '1'}));

    leader.takeOver(plain.once("walk", (diary, it) -> it.schedule("walk", ZERO, new Walk())));

    assertThat(leader.failedTimers()).containsExactly("walk/0x84");
  }

  @Test
  void aFatalTimerHarmsOnlyItself() {
    leader = new ScriptedLeader(plain);
    fatal = 5;
    leader.submit(new SetTimers(10));

    int deaths = 0;
    for (leader.advance(ofMinutes(10));
        leader.isDead && deaths < 10;
        leader.advance(ofMinutes(10))) {
      deaths++;
      leader.takeOver(plain);
    }

    assertThat(deaths).isEqualTo(5);
    assertThat(lines()).containsExactly(0, 1, 2, 3, 4, 6, 7, 8, 9);
    assertThat(leader.failedTimers()).containsExactly("t0005");
    assertThat(leader.warnings()).contains("ended in 3 runs of a timer Write", "retry-timer");

    fatal = -1;
    leader.send(new Payload.OfTimer("t0005", true));
    assertThat(lines()).endsWith(9, 5);
    assertThat(leader.warnings()).isEmpty();
  }

  /// Something else ends the process whenever the timer runs.
  @Test
  void aTimerOfABuiltInServiceIsNeverBlamed() {
    var builtIn = diary(RetryTables.NAME);
    leader = new ScriptedLeader(builtIn);
    fatal = 0;
    leader.submit(new SetTimers(1));
    for (int election = 0; election < 10; election++) {
      leader.advance(ofMinutes(10));
      fatal = election < 9 ? 0 : -1;
      leader.takeOver(builtIn);
    }
    leader.advance(ofSeconds(10));

    assertThat(lines()).containsExactly(0);
  }

  /// Otherwise, a fatal timer would end each attempt of another service's timer.
  @Test
  void servicesThatHaveLostTheSameLeaderTryAgainAtDifferentTimes() {
    assertThat(millisToAttemptAfterADeath("diary"))
        .isNotCloseTo(millisToAttemptAfterADeath("notes"), within(50));
  }

  private int millisToAttemptAfterADeath(String name) {
    var service = diary(name);
    leader = new ScriptedLeader(service);
    fatal = 0;
    leader.submit(new SetTimers(1));
    for (int election = 0; election < 3; election++) { // the last run was marked
      leader.advance(ofMinutes(10));
      leader.takeOver(service);
    }
    int millis = 0;
    for (; !leader.isDead && millis < 60_000; millis += 10) {
      leader.advance(ofMillis(10));
    }
    return millis;
  }

  @Test
  void aMigrationThatIsFatalInItsFirstRowHarmsOnlyItself() {
    var seeded = plain.once("seed", (diary, context) -> diary.add(1));
    var migrating =
        seeded.migration("copy", it -> it.lines.rows(), (it, row, context) -> leader.isDead = true);
    leader = new ScriptedLeader(seeded);

    for (int election = 0; election < 10; election++) {
      leader.takeOver(migrating);
      leader.advance(ofMinutes(10));
    }

    assertThat(leader.isDead).isFalse();
    assertThat(leader.failedTimers()).containsExactly("dengine:migration:copy");
  }

  /// Makes something happen between the mark on a timer and its run, after two leaders have died.
  private void whileMarked(Service<Diary, Void> release, Runnable event) {
    leader.takeOver(release);
    assertThat(leader.isDead).isTrue();
    fatal = -1;
    leader.batches = 0;
    leader.onProposal =
        () -> {
          if (leader.batches == 3) { // after the takeover and the marker
            event.run();
          }
        };
    leader.takeOver(release);
  }

  @Test
  void aPauseAlsoHoldsBackATimerThatIsAboutToRunAlone() {
    leader = new ScriptedLeader(plain);
    fatal = 0;
    leader.submit(new SetTimers(1));
    leader.advance(ofMinutes(1));

    whileMarked(plain, () -> assertThat(leader.offer(new Payload.OfPause(true))).isEmpty());
    leader.advance(ofMinutes(1));
    assertThat(lines()).isEmpty();

    leader.takeOver(plain);
    leader.send(new Payload.OfPause(false));
    assertThat(lines()).containsExactly(0);
  }

  @Test
  void aClockThatJumpsBeforeADailyJobRunsAloneCausesNoLoop() {
    var release =
        plain.daily(
            "log",
            NOON,
            UTC,
            (diary, date, context) -> {
              diary.add(date.toEpochDay());
              leader.isDead = fatal == 0;
            });
    leader = new ScriptedLeader(release);
    fatal = 0;
    leader.advance(ofDays(1));

    whileMarked(
        release,
        () -> {
          leader.clockError = ofDays(365);
          leader.onProposal = () -> leader.isDead = leader.batches > 20;
        });

    assertThat(leader.isDead).as("it has kept writing to the log").isFalse();
    assertThat(leader.warnings()).contains("If the clocks are wrong");
  }

  @Test
  void aLeaderThatIsMerelyDeposedUsesUpNoAttempt() {
    leader = new ScriptedLeader(plain);
    fatal = 0;
    leader.submit(new SetTimers(1));
    for (int election = 0; election < 10; election++) {
      leader.advance(ofMinutes(1));
      assertThat(leader.isDead).isTrue();
      fatal = election < 9 ? 0 : -1;
      leader.depose(plain);
    }

    assertThat(lines()).containsExactly(0);
  }

  @Test
  void anOrdinaryFailoverDoesNotSlowTheBacklogDown() {
    leader = new ScriptedLeader(plain);
    for (int failover = 1; failover <= 3; failover++) {
      leader.submit(new SetTimers(500));
      leader.batches = 0;

      leader.takeOver(plain);
      leader.advance(ofMinutes(1));

      assertThat(leader.batches).isLessThan(10);
      assertThat(lines()).hasSize(500 * failover);
    }
  }
}
