/// A JUnit extension that starts clusters for application tests.
@NullMarked
package dengine.testkit.junit;

import org.jspecify.annotations.NullMarked;
