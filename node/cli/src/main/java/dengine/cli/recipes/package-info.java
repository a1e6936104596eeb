/// The commands that hold something in the cluster while a program runs: `lock`, `elect`.
@NullMarked
package dengine.cli.recipes;

import org.jspecify.annotations.NullMarked;
