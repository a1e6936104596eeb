/// Output formatting: tables, JSON, bare values, and the encodings of keys and values.
@ApiStatus.Internal
@NullMarked
package dengine.cli.output;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
