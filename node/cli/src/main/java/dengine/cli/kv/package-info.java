/// The commands that read, write and watch keys.
@NullMarked
package dengine.cli.kv;

import org.jspecify.annotations.NullMarked;
