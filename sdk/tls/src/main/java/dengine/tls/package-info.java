/// Certificates and keys from PEM files: what nodes and clients show each other, and whom they
/// trust. Files that change are read again.
@NullMarked
package dengine.tls;

import org.jspecify.annotations.NullMarked;
