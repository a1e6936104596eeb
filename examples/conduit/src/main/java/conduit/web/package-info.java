/// Translates HTTP requests into the service's commands and queries, and authenticates users.
@NullMarked
package conduit.web;

import org.jspecify.annotations.NullMarked;
