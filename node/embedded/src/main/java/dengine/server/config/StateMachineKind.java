package dengine.server.config;

/// Where a node stores the keys and values of applied log entries.
public enum StateMachineKind {

  /// In memory. After a restart the node loads the newest snapshot and applies the log after it.
  MEMORY,

  /// In RocksDB files below the data directory, for more data than fits into memory.
  ROCKSDB
}
