/// The segmented log: a write-ahead log in files of fixed size, with its index in memory and its
/// crash recovery.
@NullMarked
package dengine.storage.log;

import org.jspecify.annotations.NullMarked;
