/// Watches: a bounded history of a store's changes, and the delivery of its events to those who
/// watch keys and prefixes.
@NullMarked
package dengine.kv.watch;

import org.jspecify.annotations.NullMarked;
