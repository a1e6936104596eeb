/// Shared parts of the implementations of [dengine.api.Client]. Not for applications.
@NullMarked
package dengine.api.spi;

import org.jspecify.annotations.NullMarked;
