/// What nodes tell each other about their releases and their states, and how they compare them. The
/// event loop acts on the results.
@NullMarked
package dengine.engine.replica;

import org.jspecify.annotations.NullMarked;
