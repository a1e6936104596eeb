package dengine.testkit.service;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.tables.call.Capacities;
import dengine.tables.runner.ChangeRecord;
import dengine.tables.runner.Payload;
import dengine.tables.schema.Schema;
import dengine.tables.transaction.Keys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// When a runner records changes for mirrors.
final class MirrorLogTest {
  record Put(long key) implements Command<Void> {}

  record Look() implements Command<Void> {}

  record Notes(Table<Long, String> notes) {}

  record Tagged(Table<Long, String> notes, Table<Long, String> tags) {}

  private final Service<Notes, Void> plain =
      Service.transactional("notes", Notes.class)
          .action(Put.class, (state, put, context) -> state.notes.put(put.key, "text"))
          .action(Look.class, (state, look, context) -> {});

  private final ScriptedLeader leader = new ScriptedLeader(plain);

  private List<ChangeRecord> records() {
    List<ChangeRecord> all = new ArrayList<>();
    return leader.stored(
        rows -> {
          ChangeRecord.forEach(rows, 0, all::add);
          return all;
        });
  }

  @Test
  void nothingIsRecordedWhileAnOlderNodeMayBeAMember() {
    leader.permitsNewRows = false;
    leader.takeOver(plain.mirrored());
    leader.submit(new Put(1));
    assertThat(records()).isEmpty();

    leader.permitsNewRows = true;
    leader.submit(new Put(2));

    assertThat(records()).singleElement().matches(ChangeRecord::isMirrored);
  }

  @Test
  void onlyChangedRowsAddARecordAndAFailoverKeepsThemAll() {
    leader.takeOver(plain.mirrored());
    leader.submit(new Put(1));
    leader.submit(new Look());

    leader.takeOver(plain.mirrored());
    leader.submit(new Put(2));

    assertThat(records())
        .extracting(it -> it.writtenBytes() > 0)
        .containsExactly(false, true, true);
    assertThat(records())
        .extracting(ChangeRecord::generation)
        .containsOnly(records().getFirst().generation());
  }

  /// No runner takes over a dropped service, so the records that a crash left would stay forever.
  /// Large steps let the drop overtake the log, as batches in flight can.
  @Test
  @Tag("medium")
  void aServiceCountsAsDroppedOnlyOnceItsRecordsAreGone() {
    leader.capacities = new Capacities(1 << 14, 32 << 20, 10_000);
    leader.takeOver(plain.mirrored());
    IntStream.range(0, 8500).forEach(unused -> leader.submit(new Put(1)));
    leader.advance(Duration.ofSeconds(1));
    long limit = leader.batches + 100;
    leader.onProposal =
        () -> leader.isDead = (isDropped() && !records().isEmpty()) || leader.batches > limit;

    leader.send(new Payload.OfDrop(false, true, ""));
    leader.advance(Duration.ofSeconds(1));

    assertThat(isDropped()).isTrue();
    assertThat(leader.isDead).as("records are left, or the batches never end").isFalse();
    assertThat(records()).isEmpty();
  }

  private boolean isDropped() {
    return leader.stored(rows -> Schema.decode(rows.get(Keys.of(Keys.SCHEMA))).isDropped());
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 2"})
  void onlyATableThatCopiesStillHaveRestartsThemAtTheStartOfItsDrop(
      boolean isRemoved, int restarts) {
    leader.takeOver(
        Service.transactional("notes", Tagged.class)
            .action(Put.class, (state, put, context) -> state.tags.put(put.key, "text"))
            .mirrored());
    leader.submit(new Put(1));
    leader.takeOver((isRemoved ? plain.removed(Notes.class, "tags") : plain).mirrored());
    Set<Long> generations = new HashSet<>();
    leader.onProposal = () -> generations.add(records().getLast().generation());

    leader.send(new Payload.OfDrop(false, true, "tags"));
    leader.advance(Duration.ofSeconds(1));
    leader.onProposal.run();

    assertThat(generations).hasSize(1 + restarts);
  }
}
