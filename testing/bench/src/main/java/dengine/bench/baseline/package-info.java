/// What figures are compared with: the same work without everything that makes it correct.
@NullMarked
package dengine.bench.baseline;

import org.jspecify.annotations.NullMarked;
