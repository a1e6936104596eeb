/// The embedded engine: a node, its client and its metrics inside an application.
@NullMarked
package dengine.embedded;

import org.jspecify.annotations.NullMarked;
