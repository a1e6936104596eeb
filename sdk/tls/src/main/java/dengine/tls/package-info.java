/// TLS support for nodes and clients. It loads certificates, keys and trusted CAs from PEM files,
/// and reloads them when they change.
///
/// @serial exclude
@NullMarked
package dengine.tls;

import org.jspecify.annotations.NullMarked;
