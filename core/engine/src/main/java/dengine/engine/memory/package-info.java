/// How a node divides its memory budget. Internal: it is exported only for the modules above.
@NullMarked
package dengine.engine.memory;

import org.jspecify.annotations.NullMarked;
