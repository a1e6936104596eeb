package dengine.kv.history;

/// The position of a change in the history.
///
/// @param ordinal the number of changes that precede it in its revision
public record Position(long revision, int ordinal) implements Comparable<Position> {

  /// The position of a revision's first change.
  public static Position startOf(long revision) {
    return new Position(revision, 0);
  }

  /// The position after all changes of a revision, where its time is recorded.
  public static Position endOf(long revision) {
    return new Position(revision, Integer.MAX_VALUE);
  }

  public boolean isBefore(Position other) {
    return compareTo(other) < 0;
  }

  @Override
  public int compareTo(Position other) {
    int order = Long.compare(revision, other.revision);
    return order != 0 ? order : Integer.compare(ordinal, other.ordinal);
  }
}
