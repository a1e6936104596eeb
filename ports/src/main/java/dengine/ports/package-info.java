/// Ports for tests that must know an address before something listens on it.
@NullMarked
package dengine.ports;

import org.jspecify.annotations.NullMarked;
