/// What the callers of a replicated service compile against: its commands, queries and events, and
/// the [dengine.api.service.ServiceClient] that sends them.
///
/// @serial exclude
@NullMarked
package dengine.api.service;

import org.jspecify.annotations.NullMarked;
