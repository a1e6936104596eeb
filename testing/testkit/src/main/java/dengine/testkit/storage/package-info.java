/// A simulated disk, for tests of whatever keeps its files on a [dengine.storage.Disk].
@NullMarked
package dengine.testkit.storage;

import org.jspecify.annotations.NullMarked;
