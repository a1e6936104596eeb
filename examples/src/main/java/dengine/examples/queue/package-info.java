/// A queue broker that embeds the engine. Its messages survive the loss of a minority of nodes.
@NullMarked
package dengine.examples.queue;

import org.jspecify.annotations.NullMarked;
