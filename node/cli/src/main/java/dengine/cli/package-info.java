/// The `dengine` command line: its entry point, and the commands that run, check and measure nodes.
/// The other commands are in packages by topic.
@NullMarked
package dengine.cli;

import org.jspecify.annotations.NullMarked;
