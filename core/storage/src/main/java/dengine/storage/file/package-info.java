/// Utilities for all files of a data directory: checksums, the format version, translation of I/O
/// errors, and background deletion.
@NullMarked
package dengine.storage.file;

import org.jspecify.annotations.NullMarked;
