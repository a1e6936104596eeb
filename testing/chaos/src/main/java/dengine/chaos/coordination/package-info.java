/// Transactions, ranges, leases and locks under faults, and the checkers of what they answer.
@NullMarked
package dengine.chaos.coordination;

import org.jspecify.annotations.NullMarked;
