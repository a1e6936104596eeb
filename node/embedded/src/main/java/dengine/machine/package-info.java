/// The interfaces that an application implements to replicate its own state with a `Replica`.
///
/// @serial exclude
@NullMarked
package dengine.machine;

import org.jspecify.annotations.NullMarked;
