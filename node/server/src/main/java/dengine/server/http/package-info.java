/// The node's HTTP server. Other packages supply the request handlers.
@NullMarked
package dengine.server.http;

import org.jspecify.annotations.NullMarked;
