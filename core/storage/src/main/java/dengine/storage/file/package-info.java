/// Utilities for all files of a data directory: checksums, the format version, translation of I/O
/// errors, and background deletion.
@ApiStatus.Internal
@NullMarked
package dengine.storage.file;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
