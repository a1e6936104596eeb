/// The page that shows a cluster in a browser: its members, its keys, and how they change. The
/// resources of this package are what the browser gets.
@NullMarked
package dengine.server.page;

import org.jspecify.annotations.NullMarked;
