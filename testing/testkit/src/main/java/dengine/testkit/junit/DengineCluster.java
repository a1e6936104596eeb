package dengine.testkit.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/// Gives tests a cluster in this JVM. It is there in less than a second, but for the first one,
/// which waits for classes to be loaded:
///
/// ```java
/// @DengineCluster
/// class LockTest {
///   @Test
///   void survivesItsLeader(Client client, Cluster cluster) {
///     client.put("k", "v");
///     cluster.crash(cluster.awaitLeader());
///     assertEquals("v", client.get("k").orElseThrow().text());
///   }
/// }
/// ```
///
/// On a class, all its tests share one cluster; on a method, the test has its own. Tests get a
/// parameter of type [dengine.testkit.cluster.Cluster], [dengine.client.GrpcClient] or
/// [dengine.api.Client]; the client is connected to all nodes. Programs that connect themselves use
/// `cluster.endpoints()`, clients of etcd by `cluster.etcdEndpoints()`.
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@ExtendWith(ClusterExtension.class)
public @interface DengineCluster {

  /// How many nodes it has, 1 to 9.
  int nodes() default 3;

  /// Whether the cluster stands in for an etcd. Tests then get its endpoints as a parameter of type
  /// `URI[]`, or one of them as a `URI`, and every node keeps its history from the first write on.
  ///
  /// ```java
  /// io.etcd.jetcd.Client.builder().endpoints(endpoints).build()
  /// ```
  boolean etcd() default false;
}
