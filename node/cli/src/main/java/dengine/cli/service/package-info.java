/// The command `dengine service`.
@NullMarked
package dengine.cli.service;

import org.jspecify.annotations.NullMarked;
