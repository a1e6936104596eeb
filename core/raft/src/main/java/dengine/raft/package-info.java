/// The Raft algorithm as a deterministic state machine: [Raft] takes events and returns effects. It
/// needs java.base, nothing else.
///
/// In the comments "§" is a section of the Raft paper (Ongaro and Ousterhout, 2014) and "thesis" is
/// Ongaro's thesis (2014). Rules such as L2 or D5 are in `docs/internals/safety-rules.md`, each
/// with its tests.
@NullMarked
package dengine.raft;

import org.jspecify.annotations.NullMarked;
