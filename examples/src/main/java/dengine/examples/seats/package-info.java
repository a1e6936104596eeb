/// The README's service: seat reservations that expire.
@NullMarked
package dengine.examples.seats;

import org.jspecify.annotations.NullMarked;
