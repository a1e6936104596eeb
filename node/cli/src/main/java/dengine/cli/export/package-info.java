/// Copies keys out of and into a running cluster.
@NullMarked
package dengine.cli.export;

import org.jspecify.annotations.NullMarked;
