package conduit.service;

import static conduit.service.Rejection.INVALID;

import dengine.machine.Row;
import dengine.machine.Rows;
import java.util.stream.Stream;

/// The part of a list that a caller wants. The RealWorld API pages by offset. For an API of your
/// own, prefer [Rows#page], whose cost does not grow with the position.
public record Window(int offset, int limit) {

  private static final int MAX_LIMIT = 500;

  public Window {
    if (offset < 0) {
      throw INVALID.of("offset", "can't be negative");
    }
    if (limit < 1 || limit > MAX_LIMIT) {
      throw INVALID.of("limit", "must be between 1 and " + MAX_LIMIT);
    }
  }

  /// The rows in this window. Those before it are skipped without being decoded.
  <V> Stream<V> of(Rows<?, V> rows) {
    return rows.skip(offset).limit(limit).stream().map(Row::value);
  }

  <V> Stream<V> of(Stream<V> values) {
    return values.skip(offset).limit(limit);
  }
}
