package dengine.api;

/// The leader of a term.
///
/// @param id the leader's node id
/// @param address its `host:port` in the cluster's configuration; empty for a node that listens on
///     no port. An embedded engine does not accept reads or writes at that address
/// @param term the term it leads
public record Leader(int id, String address, long term) {}
