package dengine.raft;

/// Identifies a request. The host passes any object of its own, and the core returns it with the
/// answer. There is one answer to each request: [Effect.Accept] or [Effect.Refuse], and for a read
/// [Effect.ServeReads] or [Effect.Refuse].
public interface Ticket {}
