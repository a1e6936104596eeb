/// Access control: users, roles and permissions as replicated state, and the store that enforces
/// them. Internal: exported for the network modules. Applications use `admin().auth()`.
@NullMarked
package dengine.kv.access;

import org.jspecify.annotations.NullMarked;
