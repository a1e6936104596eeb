/// Unit tests of a transactional service, without a node.
@NullMarked
package dengine.testkit.service;

import org.jspecify.annotations.NullMarked;
