package dengine.rocksdb;

/// How a database distributes its entries over column families. Both layouts use the same keys.
enum Layout {

  /// Everything is in the default family, so that releases up to 0.3.0 can read it.
  SINGLE,

  /// One family for each [Family], flushed atomically. From version 5 of the state machine on.
  SPLIT
}
