package dengine.raft;

/// A position in the replicated log: the index of an entry and its term.
///
/// Positions are ordered by term first and index second. This is the comparison "at least as
/// up-to-date" of §5.4.1.
///
/// @param index 1 for the first entry ever; 0 only in [#ORIGIN]
/// @param term term of the leader that created the entry; 0 only in [#ORIGIN]
public record Position(long index, long term) implements Comparable<Position> {

  /// The position before the first entry.
  public static final Position ORIGIN = new Position(0, 0);

  /// Throws [IllegalArgumentException] if the index or the term is negative.
  public Position {
    if (index < 0 || term < 0) {
      throw new IllegalArgumentException("negative position: index=" + index + " term=" + term);
    }
  }

  @Override
  public int compareTo(Position other) {
    return term != other.term ? Long.compare(term, other.term) : Long.compare(index, other.index);
  }
}
