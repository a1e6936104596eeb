/// What takes the machine itself: file systems that fill up or lose power, and how fast it is at
/// best.
@NullMarked
package dengine.chaos.machine;

import org.jspecify.annotations.NullMarked;
