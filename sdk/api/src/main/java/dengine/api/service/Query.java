package dengine.api.service;

import org.jspecify.annotations.Nullable;

/// A request that reads a service's state. Implement it with a record, like a [Command].
///
/// @param <R> the type of the result
@SuppressWarnings("UnusedTypeParameter") // it gives `query` its type, and the result its format
public interface Query<R extends @Nullable Object> {}
