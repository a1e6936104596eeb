/// The load generator of `dengine bench`.
@NullMarked
package dengine.cli.load;

import org.jspecify.annotations.NullMarked;
