/// The public API of a Raft node: build it, propose commands, read, change its members, watch its
/// state. The packages below this one are internal, except `spi`, which holds the interfaces that
/// storage, transport and state machines implement.
///
/// @serial exclude
@NullMarked
package dengine.engine;

import org.jspecify.annotations.NullMarked;
