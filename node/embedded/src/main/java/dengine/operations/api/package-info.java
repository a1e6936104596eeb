/// Serves the commands, queries and events of services as HTTP and JSON.
@NullMarked
package dengine.operations.api;

import org.jspecify.annotations.NullMarked;
