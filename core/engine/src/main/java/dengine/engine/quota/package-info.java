/// Admission of commands: refuses what the nodes have no room for, before it reaches the log.
@NullMarked
package dengine.engine.quota;

import org.jspecify.annotations.NullMarked;
