/// A service with tables that runs through an upgrade, its callers, and the check of its effects.
@NullMarked
package dengine.chaos.service;

import org.jspecify.annotations.NullMarked;
