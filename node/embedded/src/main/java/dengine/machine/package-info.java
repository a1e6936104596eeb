/// The interfaces that an application implements to replicate its own state with a `Replica`.
@NullMarked
package dengine.machine;

import org.jspecify.annotations.NullMarked;
