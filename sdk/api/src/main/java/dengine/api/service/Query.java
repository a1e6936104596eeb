package dengine.api.service;

import org.jspecify.annotations.Nullable;

/// A request that reads a service's state. Implement it with a record, like a [Command].
///
/// @param <R> the type of the result
@SuppressWarnings({"UnusedTypeParameter", "exports"}) // `R` gives the result its type and format
public interface Query<R extends @Nullable Object> {}
