/// Applies each submitted command exactly once: the submitting node numbers and retries its
/// commands, and every node skips the copies. Internal.
@NullMarked
package dengine.machine.session;

import org.jspecify.annotations.NullMarked;
