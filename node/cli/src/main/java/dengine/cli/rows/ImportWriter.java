package dengine.cli.rows;

import dengine.api.DEngineException;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.output.Progress;
import dengine.cli.rows.RowImport.Existing;
import dengine.cli.rows.StagedRows.Turn;
import dengine.proto.v1.ChangeRowsResponse;
import dengine.proto.v1.RowChange;
import dengine.proto.v1.RowFault;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Writes the rows of an import that has passed its check. The calls in flight share only counters.
final class ImportWriter {
  private final DataCalls calls;
  private final Existing existing;
  private final Progress progress;
  private final long total;
  private final AtomicLong written = new AtomicLong();
  private final AtomicLong skipped = new AtomicLong();

  ImportWriter(DataCalls calls, Existing existing, Progress progress, long total) {
    this.calls = calls;
    this.existing = existing;
    this.progress = progress;
    this.total = total;
  }

  /// Returns the number of rows that were skipped because they have appeared since the check.
  long run(StagedRows rows, Stream<List<Row>> ordered) {
    try {
      calls.reserveIds();
      for (Turn turn : List.of(Turn.FIRST, Turn.SECOND)) {
        writeAll(
            Pipeline.MAX_IN_FLIGHT,
            LongStream.range(0, rows.size())
                .filter(row -> rows.turn(row) == turn)
                .mapToObj(row -> List.of(rows.get(row))));
      }
      writeAll(1, ordered);
      return skipped.get();
    } catch (DEngineException | CommandException failure) {
      boolean unknown = calls.hadUnknownOutcome();
      throw new CommandException(
          unknown ? ExitCode.OUTCOME_UNKNOWN : ExitCode.NEGATIVE,
          "%s; %s%s of %s rows were written. Repeat the import to write the rest"
              .formatted(failure.getMessage(), unknown ? "at least " : "", written, total));
    }
  }

  private void writeAll(int width, Stream<List<Row>> groups) {
    new Pipeline<>(width, calls.pace(), this::write, done -> progress.update("wrote", done, total))
        .run(groups, calls::abort);
  }

  /// Returns how many rows the import has written so far.
  private long write(Chunk chunk) {
    List<RowChange> changes = chunk.changes().stream().map(this::withCondition).toList();
    ChangeRowsResponse response = calls.write(changes);
    if (!response.hasFault()) {
      return written.addAndGet(changes.size());
    }
    RowFault fault = response.getFault();
    boolean exists = fault.getKind() == RowFault.Kind.CONDITION_FAILED;
    boolean skips = exists && existing == Existing.SKIP;
    if ((skips || fault.getKind() == RowFault.Kind.TOO_LARGE) && chunk.isDivisible()) {
      chunk.halves().forEach(this::write);
    } else if (skips) {
      skipped.incrementAndGet();
    } else {
      throw new CommandException(
          ExitCode.NEGATIVE,
          "line %s: %s"
              .formatted(
                  chunk.rows().get(fault.getChange()).line(),
                  exists
                      ? "the row was stored with another value during the import, so it needs"
                          + " --replace or --skip-existing"
                      : fault.getMessage()));
    }
    return written.get();
  }

  private RowChange withCondition(RowChange change) {
    return existing == Existing.REPLACE ? change : change.toBuilder().setIfAbsent(true).build();
  }
}
