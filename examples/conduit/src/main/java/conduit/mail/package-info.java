/// The side effects of the service's events.
@NullMarked
package conduit.mail;

import org.jspecify.annotations.NullMarked;
