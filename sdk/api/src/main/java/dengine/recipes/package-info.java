/// What programs coordinate with, built from the calls of a [dengine.api.Client]: locks,
/// semaphores, elections, barriers, counters, a registry of services, and a cached view of keys.
///
/// All of them work with an embedded engine as with a `GrpcClient`. An embedded engine's own client
/// refuses what a leader has to decide; `engine.client().viaLeader()` works on every node.
///
/// **What is held ends by itself** when its holder no longer renews it: the process died, or cannot
/// reach the cluster. The time is the cluster's, so the clocks of machines may differ. A holder
/// that was paused for long may learn of its loss later than the next holder of its gain. Where
/// that matters, pass [dengine.recipes.Holding#fencingToken] along, or write by a transaction with
/// [dengine.recipes.Holding#condition].
@NullMarked
package dengine.recipes;

import org.jspecify.annotations.NullMarked;
