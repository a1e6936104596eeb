/// Mutual exclusion between workers with a distributed lock.
@NullMarked
package dengine.examples.lock;

import org.jspecify.annotations.NullMarked;
