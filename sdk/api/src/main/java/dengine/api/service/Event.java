package dengine.api.service;

/// An event that a service has published.
///
/// @param number its position in the service's feed, which counts from 1 without gaps and is the
///     same on every node. Numbers repeat after a restore, unlike the ids that
///     [ServiceClient#subscribeWithIds] passes
/// @param value what the service published
public record Event<E>(long number, E value) {}
