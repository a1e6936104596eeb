/// Locks and timers that platform threads can share with virtual threads. Internal: exported for
/// our own modules only.
///
/// The rule of this package is that no thread waits for a virtual thread that has no carrier. The
/// application can keep all carriers busy, or pin them with threads that are waiting for us. The
/// JDK's locks, and its monitors since Java 24, break that rule: they wake only one waiter, and
/// rely on it to wake the next one.
@ApiStatus.Internal
@NullMarked
package dengine.api.lock;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
