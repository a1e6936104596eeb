/// The Spring Boot starter. It provides a client or an embedded engine as beans, configured by the
/// `dengine.*` properties.
///
/// @serial exclude
@NullMarked
package dengine.spring;

import org.jspecify.annotations.NullMarked;
