/// Access control: users, roles and permissions as replicated state, and the store that enforces
/// them. Internal: exported for the network modules. Applications use `admin().auth()`.
@ApiStatus.Internal
@NullMarked
package dengine.kv.access;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
