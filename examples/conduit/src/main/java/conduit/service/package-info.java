/// The replicated data and all rules about it. Nothing here depends on Spring or HTTP.
@NullMarked
package conduit.service;

import org.jspecify.annotations.NullMarked;
