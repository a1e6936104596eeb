/// Compares a service with tables and PostgreSQL, with remote and with embedded callers.
@NullMarked
package dengine.bench.postgres;

import org.jspecify.annotations.NullMarked;
