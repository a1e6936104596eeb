package dengine.kv.encoding;

/// Receives the records of a store in ascending key order, for a digest or a snapshot.
@FunctionalInterface
public interface RecordSink<E extends Exception> {

  /// Takes the next record.
  ///
  /// @param content holds the key at `at`, immediately followed by the value
  /// @param deadline the record's `StoredDeadline`
  void add(
      byte[] content,
      int at,
      int keyLength,
      int valueLength,
      long create,
      long mod,
      long version,
      long deadline)
      throws E;
}
