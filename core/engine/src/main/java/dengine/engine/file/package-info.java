/// File operations that differ between operating systems. Internal: it is exported only for
/// d-engine's own modules.
@NullMarked
package dengine.engine.file;

import org.jspecify.annotations.NullMarked;
