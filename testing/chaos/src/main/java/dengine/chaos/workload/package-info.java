/// What clients do during a run, and the record of it that is checked afterwards.
@NullMarked
package dengine.chaos.workload;

import org.jspecify.annotations.NullMarked;
