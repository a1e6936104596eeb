/// Clusters for the tests of applications, with JUnit.
@NullMarked
package dengine.testkit.junit;

import org.jspecify.annotations.NullMarked;
