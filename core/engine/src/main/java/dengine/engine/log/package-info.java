/// The threads that write the log to disk and read older entries back.
@NullMarked
package dengine.engine.log;

import org.jspecify.annotations.NullMarked;
