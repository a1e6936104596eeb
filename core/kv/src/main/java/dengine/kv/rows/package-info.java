/// The rows of services with tables: where the store keeps them, the command that changes them,
/// and how they are read.
@ApiStatus.Internal
@NullMarked
package dengine.kv.rows;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
