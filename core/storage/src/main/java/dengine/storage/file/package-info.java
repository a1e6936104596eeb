/// What all files of a data directory share: checksums, the version of their format, the meaning of
/// the disk's errors, and deletion in the background.
@NullMarked
package dengine.storage.file;

import org.jspecify.annotations.NullMarked;
