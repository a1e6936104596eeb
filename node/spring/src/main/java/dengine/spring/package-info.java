/// A client or an embedded engine as beans of a Spring Boot application, configured by the
/// properties `dengine.*`.
@NullMarked
package dengine.spring;

import org.jspecify.annotations.NullMarked;
