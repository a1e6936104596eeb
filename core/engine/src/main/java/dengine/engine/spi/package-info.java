/// The service provider interfaces that storage engines, transports and state machines implement.
@NullMarked
package dengine.engine.spi;

import org.jspecify.annotations.NullMarked;
