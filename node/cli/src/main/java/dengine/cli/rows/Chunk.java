package dengine.cli.rows;

import dengine.proto.v1.RowChange;
import java.util.List;

/// The rows of one call.
///
/// @param groups the rows of each must stay in the same call
record Chunk(List<List<Row>> groups) {
  static final int MAX_ROWS = 1000;
  static final int MAX_BYTES = 256 << 10;

  List<Row> rows() {
    return groups.stream().flatMap(List::stream).toList();
  }

  List<RowChange> changes() {
    return rows().stream().map(Row::change).toList();
  }

  boolean isDivisible() {
    return groups.size() > 1;
  }

  List<Chunk> halves() {
    int middle = groups.size() / 2;
    return List.of(
        new Chunk(groups.subList(0, middle)), new Chunk(groups.subList(middle, groups.size())));
  }
}
