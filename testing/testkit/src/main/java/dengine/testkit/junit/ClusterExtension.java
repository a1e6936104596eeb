package dengine.testkit.junit;

import dengine.client.GrpcClient;
import dengine.testkit.cluster.Cluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/// Starts and stops the clusters of [DengineCluster].
final class ClusterExtension
    implements BeforeAllCallback,
        AfterAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        ParameterResolver {

  private static final Namespace NAMESPACE = Namespace.create(ClusterExtension.class);
  private static final int MOST_NODES = 9;

  /// All nodes share this JVM and hardly ever wait for each other, so a leader is there soon.
  private static final Duration ELECTION = Duration.ofMillis(200);

  private static final Duration HEARTBEAT = Duration.ofMillis(40);

  private record Started(Path directory, Cluster cluster, GrpcClient client, boolean etcd) {

    static Started of(int nodes, boolean etcd) throws IOException {
      if (nodes < 1 || nodes > MOST_NODES) {
        throw new IllegalArgumentException("nodes = " + nodes + ", permitted: 1 to " + MOST_NODES);
      }
      Path directory = Files.createTempDirectory("dengine-test-");
      Cluster cluster = null;
      try {
        cluster =
            Cluster.of(nodes)
                .config(
                    config ->
                        (etcd ? config.withHistory(config.history()) : config)
                            .withRaft(config.raft().withTiming(ELECTION, HEARTBEAT)))
                .withPorts()
                .start(directory);
        awaitAll(cluster);

        // Tests run in cold JVMs on busy machines, where the first call may take many seconds.
        GrpcClient client =
            GrpcClient.builder(cluster.endpoints()).deadline(Duration.ofSeconds(30)).connect();
        return new Started(directory, cluster, client, etcd);
      } catch (RuntimeException | Error failure) {
        // It would go on beside all other tests of this JVM.
        if (cluster != null) {
          cluster.close();
        }
        delete(directory);
        throw failure;
      }
    }

    /// Clients of etcd ask any node, and some of them do not try again.
    private static void awaitAll(Cluster cluster) {
      cluster.awaitLeader();
      for (int id : cluster.nodes()) {
        Cluster.await("answer of node " + id, cluster.engine(id).node()::hasCaughtUp);
      }
    }

    void close() {
      client.close();
      cluster.close();
      delete(directory);
    }

    private static void delete(Path directory) {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private @Nullable Object as(Class<?> type) {
      if (etcd && type == URI[].class) {
        return cluster.etcdEndpoints().toArray(URI[]::new);
      }
      if (etcd && type == URI.class) {
        return cluster.etcdEndpoints().getFirst();
      }
      return Stream.of(cluster, client).filter(type::isInstance).findFirst().orElse(null);
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    start(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException {
    start(context);
  }

  /// Only the class or method that has the annotation itself gets a cluster; others, such as the
  /// methods of a class that has it, find that one in the store.
  private static void start(ExtensionContext context) throws IOException {
    DengineCluster wanted =
        AnnotationSupport.findAnnotation(context.getElement(), DengineCluster.class).orElse(null);
    if (wanted != null) {
      context
          .getStore(NAMESPACE)
          .put(context.getUniqueId(), Started.of(wanted.nodes(), wanted.etcd()));
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    stop(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    stop(context);
  }

  private static void stop(ExtensionContext context) {
    Started started = context.getStore(NAMESPACE).remove(context.getUniqueId(), Started.class);
    if (started != null) {
      started.close();
    }
  }

  /// The nearest cluster: the method's, that of its class, or of a class around it.
  private static @Nullable Started find(ExtensionContext context) {
    for (ExtensionContext at = context; at != null; at = at.getParent().orElse(null)) {
      Started started = at.getStore(NAMESPACE).get(at.getUniqueId(), Started.class);
      if (started != null) {
        return started;
      }
    }
    return null;
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Started started = find(context);
    Class<?> type = parameter.getParameter().getType();
    return started != null && !type.equals(Object.class) && started.as(type) != null;
  }

  @Override
  public @Nullable Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Started started = find(context);
    return started == null ? null : started.as(parameter.getParameter().getType());
  }
}
