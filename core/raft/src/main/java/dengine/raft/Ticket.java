package dengine.raft;

/// Identifies a request. The host passes any object of its own, and the core returns it with the
/// response. There is one response to each request: [Effect.Accept] or [Effect.Refuse], and for a
/// read [Effect.ServeReads] or [Effect.Refuse].
public interface Ticket {}
