/// A backend for the RealWorld API, a small publishing site.
@NullMarked
package conduit;

import org.jspecify.annotations.NullMarked;
