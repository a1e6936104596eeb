/// The development cluster of `dengine dev`: its processes, directory and ports.
@NullMarked
package dengine.cli.dev;

import org.jspecify.annotations.NullMarked;
