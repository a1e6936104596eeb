/// Decides which processes count as the members of a cluster. Node ids, cluster ids and addresses
/// come from settings that other deployments may share, so they prove nothing by themselves.
/// `docs/internals/identity.md` explains the rules.
@ApiStatus.Internal
@NullMarked
package dengine.engine.identity;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
