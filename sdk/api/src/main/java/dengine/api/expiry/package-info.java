/// When a key expires, as the engine and its clients represent it. Internal: it may change in any
/// release. Applications use `dengine.api.TimeToLive`.
@NullMarked
package dengine.api.expiry;

import org.jspecify.annotations.NullMarked;
