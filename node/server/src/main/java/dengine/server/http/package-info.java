/// The node's HTTP port: connections, requests and answers. What is answered is decided elsewhere.
@NullMarked
package dengine.server.http;

import org.jspecify.annotations.NullMarked;
