/// Users and what they may do: the rules as replicated state, and the store that enforces them.
/// Internal: exported for the network's modules, not for applications, which have
/// `admin().auth()`.
@NullMarked
package dengine.kv.access;

import org.jspecify.annotations.NullMarked;
