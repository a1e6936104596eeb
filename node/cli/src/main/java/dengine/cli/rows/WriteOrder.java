package dengine.cli.rows;

import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Orders the rows that take unique values from other rows. A row must follow the rows that give up
/// those values, and the rows of a cycle must be written atomically. These groups are the strongly
/// connected components, which Tarjan's algorithm finds in that order. Not thread-safe.
final class WriteOrder {
  private static final long PLACED = Long.MAX_VALUE;

  /// For each row, a linked list in `edges` of the holders that were not yet visited from it.
  private final Scratch.Longs heads;

  private final Scratch.Longs edges;

  /// For each row, the lowest height of `stack` that it reaches; 0 before its visit.
  private final Scratch.Longs lowLinks;

  private final Scratch.Longs stack;

  /// The heights in `stack` of the rows that are being visited, in place of recursion.
  private final Scratch.Longs path;

  /// Each group's size, followed by its rows.
  private final Scratch.Longs groups;

  WriteOrder(Scratch scratch) {
    heads = scratch.longs();
    edges = scratch.longs();
    lowLinks = scratch.longs();
    stack = scratch.longs();
    path = scratch.longs();
    groups = scratch.longs();
  }

  /// Records that `row` must not be written before `holder`. Must precede all calls of [#place].
  void require(long row, long holder) {
    edges.add(holder);
    edges.add(heads.get(row));
    heads.set(row, edges.size());
  }

  /// Adds a row to the order, after those that it requires, unless it is there already.
  void place(long start) {
    if (lowLinks.get(start) == 0) {
      enter(start);
    }
    while (path.size() > 0) {
      long row = stack.get(path.get(path.size() - 1) - 1);
      long edge = heads.get(row);
      if (edge == 0) {
        leave(row);
        continue;
      }
      long holder = edges.get(edge - 2);
      if (lowLinks.get(holder) == 0) {
        enter(holder);
      } else {
        lowLinks.set(row, Math.min(lowLinks.get(row), lowLinks.get(holder)));
        heads.set(row, edges.get(edge - 1));
      }
    }
  }

  /// The groups in their order, each limited to the `maxRows` that were visited first.
  Stream<long[]> groups(int maxRows) {
    return LongStream.iterate(0, at -> at < groups.size(), at -> at + 1 + groups.get(at))
        .mapToObj(
            at ->
                LongStream.rangeClosed(
                        at + 1 + Math.max(0, groups.get(at) - maxRows), at + groups.get(at))
                    .map(groups::get)
                    .sorted()
                    .toArray());
  }

  private void enter(long row) {
    stack.add(row);
    path.add(stack.size());
    lowLinks.set(row, stack.size());
  }

  private void leave(long row) {
    long height = path.removeLast();
    if (lowLinks.get(row) == height) {
      groups.add(stack.size() - height + 1);
      while (stack.size() >= height) {
        long member = stack.removeLast();
        lowLinks.set(member, PLACED);
        groups.add(member);
      }
    }
  }
}
