package dengine.kv.history;

import dengine.api.Bytes;

/// An entry of the history's index: the position of one change of a key. Entries are sorted by key
/// and then by position.
public record IndexEntry(Bytes key, Position position) implements Comparable<IndexEntry> {

  /// Sorts before all others.
  public static final IndexEntry FIRST = new IndexEntry(Bytes.EMPTY, Position.startOf(0));

  @Override
  public int compareTo(IndexEntry other) {
    int order = key.compareTo(other.key);
    return order != 0 ? order : position.compareTo(other.position);
  }
}
