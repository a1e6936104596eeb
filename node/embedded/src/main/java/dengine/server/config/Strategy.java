package dengine.server.config;

/// The durability strategy, which determines when a node may acknowledge a log entry.
public enum Strategy {

  /// After syncing it to disk. A power cut loses nothing that was acknowledged.
  DISK_FIRST,

  /// After handing it to the operating system, which syncs it within the flush interval.
  /// Acknowledged writes survive a crash of every process, but not a power cut of a majority.
  MEM_FIRST
}
