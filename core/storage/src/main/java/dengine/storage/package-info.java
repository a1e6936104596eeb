/// A node's data directory: log, snapshots and identity. [FileStorageEngine] opens it for a node,
/// and [CustomStorage] combines it with an application's own log.
///
/// @serial exclude
@NullMarked
package dengine.storage;

import org.jspecify.annotations.NullMarked;
