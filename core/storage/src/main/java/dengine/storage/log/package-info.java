/// The segmented log: a write-ahead log in files of fixed size, with its index in memory and its
/// crash recovery.
@ApiStatus.Internal
@NullMarked
package dengine.storage.log;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
