/// Output formatting: tables, JSON, bare values, and the encodings of keys and values.
@NullMarked
package dengine.cli.output;

import org.jspecify.annotations.NullMarked;
