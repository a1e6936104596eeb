/// The commands `lock` and `elect`, which run a program while holding a lock or leadership.
@NullMarked
package dengine.cli.recipes;

import org.jspecify.annotations.NullMarked;
