/// The API that applications use: clients, events, errors, options. Needs only the JDK.
///
/// @serial exclude
@NullMarked
package dengine.api;

import org.jspecify.annotations.NullMarked;
