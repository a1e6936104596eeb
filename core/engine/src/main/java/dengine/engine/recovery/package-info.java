/// Crash recovery: what a node does with its disk before it starts.
@NullMarked
package dengine.engine.recovery;

import org.jspecify.annotations.NullMarked;
