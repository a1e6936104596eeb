/// Coordination recipes built on a [dengine.api.Client]: locks, semaphores, leader elections,
/// barriers, counters, a service registry and a key cache.
///
/// All recipes work with both an embedded engine and a `GrpcClient`. An embedded engine's own
/// client rejects leader-only calls on a follower; `engine.client().viaLeader()` works on every
/// node.
///
/// **A held resource is released automatically** when its holder stops renewing it, because the
/// process died or cannot reach the cluster. Expiry uses cluster time, so the machines' clocks may
/// differ. After a long pause, a holder may notice its loss only after the next holder has taken
/// over. If that matters, pass [dengine.recipes.Holding#fencingToken] to other systems, or guard
/// writes with [dengine.recipes.Holding#condition] in a transaction.
@NullMarked
package dengine.recipes;

import org.jspecify.annotations.NullMarked;
