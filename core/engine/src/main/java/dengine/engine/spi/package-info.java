/// The service provider interfaces that storage engines, transports and state machines implement.
///
/// @serial exclude
@NullMarked
package dengine.engine.spi;

import org.jspecify.annotations.NullMarked;
