/// The checks of `dengine doctor`: whether this machine is suitable for a node.
@NullMarked
package dengine.cli.doctor;

import org.jspecify.annotations.NullMarked;
