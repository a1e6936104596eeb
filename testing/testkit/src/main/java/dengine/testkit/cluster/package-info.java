/// Runs a test cluster inside one JVM, with fault injection for its network and disks.
///
/// ```java
/// try (Cluster cluster = Cluster.of(3).start(directory)) {
///   cluster.call(client -> client.put("k", "v"));
///   cluster.crash(cluster.awaitLeader());
///   cluster.call(client -> client.get("k"));
/// }
/// ```
@NullMarked
package dengine.testkit.cluster;

import org.jspecify.annotations.NullMarked;
