/// The format of commands in the log. [dengine.kv.command.CommandEncoder] writes it, and
/// [dengine.kv.command.LogCommand] is its only parser.
@ApiStatus.Internal
@NullMarked
package dengine.kv.command;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
