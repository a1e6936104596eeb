/// A replicated job queue with visibility timeouts and remote workers.
@NullMarked
package dengine.examples.jobs;

import org.jspecify.annotations.NullMarked;
