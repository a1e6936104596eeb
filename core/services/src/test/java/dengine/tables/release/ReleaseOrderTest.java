package dengine.tables.release;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.application.ServiceRelease;
import dengine.machine.Cell;
import dengine.machine.Service;
import dengine.tables.runner.Definition;
import dengine.tables.schema.ReleaseHistory;
import dengine.tables.schema.Schema;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The stored tables, the stored timers and the members' features each suggest an order of two
/// releases. Every release here uses one record as both a row and a timer, so they can be compared.
@SuppressWarnings("SameNameButDifferent") // each release has its own version of a class
final class ReleaseOrderTest {

  record First(Cell<First.Job> next) {
    record Job(String owner, int cost) {}
  }

  record Noted(Cell<Noted.Job> next) {
    record Job(String owner, int cost, String note) {}
  }

  record Tagged(Cell<Tagged.Job> next) {
    record Job(String owner, int cost, String tag) {}
  }

  record Both(Cell<Both.Job> next) {
    record Job(String owner, int cost, String note, String tag) {}
  }

  record Wider(Cell<Wider.Job> next) {
    record Job(String owner, long cost) {}
  }

  record Smaller(Cell<Smaller.Job> next) {
    record Job(String owner) {}
  }

  /// Features have no history, so only they take a removal for a rollback.
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # have led,       starts,  is earlier by: tables, timers, features
          First Noted,      First,   true,  true,  true
          First Wider,      First,   true,  true,  true
          First Noted Both, First,   true,  true,  true
          First Both,       Noted,   true,  true,  true
          First,            First,   false, false, false
          First,            Noted,   false, false, false
          First,            Wider,   false, false, false
          First Noted,      Tagged,  false, false, false
          First Noted,      Wider,   false, false, false
          First,            Smaller, false, false, true
          First Noted Both, Tagged,  false, false, true
          """)
  void aReleaseIsEarlierThanTheLastLeader(
      String leaders, String starts, boolean byTables, boolean byTimers, boolean byFeatures)
      throws ClassNotFoundException {
    Schema tables = Schema.EMPTY;
    Schema history = Schema.EMPTY;
    List<String> names = List.of(leaders.split(" ", -1));
    for (String name : names) {
      Definition<?, ?> leader = define(name);
      history = historyOf(leader, tables, history).extended(Set.of()).orElseThrow();
      tables = tables.with(leader.state().type());
    }

    Definition<?, ?> release = define(starts);
    var rows = release.compatibility(tables);
    var timers = historyOf(release, tables, history);

    assertThat(rows.lacksAnything() && rows.obstacleToCommands().isEmpty()).isEqualTo(byTables);
    assertThat(!timers.changedTimers().isEmpty() && !timers.needsCheck()).isEqualTo(byTimers);
    assertThat(features(define(names.getLast())).addsTo(features(release))).isEqualTo(byFeatures);
  }

  private static Definition<?, ?> define(String name) throws ClassNotFoundException {
    Class<?> state = Class.forName(ReleaseOrderTest.class.getName() + "$" + name);
    Class<? extends Record> job = state.getDeclaredClasses()[0].asSubclass(Record.class);
    return Definition.of(
        Service.transactional("jobs", state).timer(job, (jobs, due, context) -> {}));
  }

  private static ReleaseHistory historyOf(Definition<?, ?> release, Schema tables, Schema history) {
    return new ReleaseHistory(release.state().type(), release.messages(), tables, history);
  }

  private static ServiceRelease features(Definition<?, ?> release) {
    return ServiceRelease.of(ServiceFeatures.of(List.of(release)), Set.of(), Set.of());
  }
}
