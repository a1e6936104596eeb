/// Example applications for the public API. The tests run each of them.
@NullMarked
package dengine.examples;

import org.jspecify.annotations.NullMarked;
