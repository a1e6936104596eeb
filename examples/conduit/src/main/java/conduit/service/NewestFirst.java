package conduit.service;

import static java.util.Comparator.comparingLong;

import conduit.service.Articles.Article;
import dengine.machine.Row;
import dengine.machine.Rows;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.Stream;

/// Merges ranges that each have their newest article first. It holds one article of each range, and
/// reads the next one only when that has been taken.
final class NewestFirst {

  private record Head(Article article, Iterator<Row<Long, Article>> rest) {}

  private final PriorityQueue<Head> heads =
      new PriorityQueue<>(comparingLong((Head head) -> head.article().id()).reversed());

  private NewestFirst() {}

  /// @param count the number of articles in all ranges together
  static Stream<Article> merge(List<Rows<Long, Article>> ranges, long count) {
    var merge = new NewestFirst();
    ranges.forEach(range -> merge.advance(range.iterator()));
    return Stream.generate(merge::take).limit(count);
  }

  private Article take() {
    Head newest = heads.remove();
    advance(newest.rest());
    return newest.article();
  }

  private void advance(Iterator<Row<Long, Article>> range) {
    if (range.hasNext()) {
      heads.add(new Head(range.next().value(), range));
    }
  }
}
