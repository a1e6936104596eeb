/// An application's own state machine, replicated over three nodes.
@NullMarked
package dengine.examples.inventory;

import org.jspecify.annotations.NullMarked;
