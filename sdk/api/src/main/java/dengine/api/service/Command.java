package dengine.api.service;

import org.jspecify.annotations.Nullable;

/// A request that changes a service's state. Implement it with a record:
///
/// ```java
/// record Hold(String show, Duration time) implements Command<Held> {}
/// ```
///
/// The names of the record and its components are stored in the log, so do not rename them.
///
/// @param <R> the type of the result, or `Void`
@SuppressWarnings({"UnusedTypeParameter", "exports"}) // `R` gives the result its type and format
public interface Command<R extends @Nullable Object> {}
