/// Custom storage: a node's log in one file.
@NullMarked
package dengine.examples.storage;

import org.jspecify.annotations.NullMarked;
