/// Watches over gRPC, which resume on another server when a stream breaks. Internal to the client.
@NullMarked
package dengine.client.watch;

import org.jspecify.annotations.NullMarked;
