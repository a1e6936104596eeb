/// How commands print results: tables, JSON and bare values, and keys and values in several
/// encodings.
@NullMarked
package dengine.cli.output;

import org.jspecify.annotations.NullMarked;
