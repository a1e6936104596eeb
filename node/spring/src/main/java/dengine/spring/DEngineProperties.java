package dengine.spring;

import dengine.tls.TlsFileException;
import dengine.tls.TlsFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/// What an application configures. An unknown name below `dengine.` is an error, because a misspelt
/// one would otherwise have no effect.
///
/// An empty value is none: by it a profile takes back what another one configured.
///
/// @param endpoints host:port of one or more servers. Gives the application a GrpcClient.
/// @param user Name by which the client signs in at the servers.
/// @param password Password of the user.
/// @param passwordFile File whose first line is the password of the user.
/// @param serverName Name for which servers must have a certificate. By default the host of each
///     endpoint.
/// @param deadline Longest time of a call, retries included. By default 5 seconds.
/// @param tls Files for TLS. Without any, connections are in the clear.
/// @param embedded The engine inside the application.
/// @param leaderOnly The election for LeaderOnly methods, without an embedded node.
/// @param shedlock The locks of ShedLock.
/// @param integration The locks of Spring Integration.
/// @param config The properties that spring.config.import reads from the cluster.
/// @param discovery Service discovery and registration with Spring Cloud.
@ConfigurationProperties(prefix = "dengine", ignoreUnknownFields = false)
record DEngineProperties(
    @DefaultValue List<String> endpoints,
    @Nullable String user,
    @Nullable String password,
    @Nullable String passwordFile,
    @Nullable String serverName,
    @Nullable Duration deadline,
    @DefaultValue Tls tls,
    @DefaultValue Embedded embedded,
    @DefaultValue LeaderOnly leaderOnly,
    @DefaultValue Shedlock shedlock,
    @DefaultValue Integration integration,
    @DefaultValue Config config,
    @DefaultValue Discovery discovery) {

  DEngineProperties {
    endpoints = present(endpoints);
    user = present(user);
    password = present(password);
    passwordFile = present(passwordFile);
    serverName = present(serverName);
  }

  /// Certificates and keys, as PEM files that are read again when they change.
  ///
  /// @param authority Certificates of the authorities that are trusted. By default those that the
  ///     Java runtime trusts.
  /// @param certificate Certificate of this application.
  /// @param key Private key of the certificate.
  /// @param keyPasswordFile File whose first line is the password of an encrypted key.
  record Tls(
      @Nullable String authority,
      @Nullable String certificate,
      @Nullable String key,
      @Nullable String keyPasswordFile) {

    Tls {
      authority = present(authority);
      certificate = present(certificate);
      key = present(key);
      keyPasswordFile = present(keyPasswordFile);
    }

    /// The files, if any is configured.
    Optional<TlsFiles> files() {
      if (byProperty().isEmpty()) {
        return Optional.empty();
      }
      if (certificate == null && key != null) {
        throw invalid("dengine.tls.key", key, "dengine.tls.certificate is missing");
      }
      if (certificate != null && key == null) {
        throw invalid("dengine.tls.certificate", certificate, "dengine.tls.key is missing");
      }
      if (keyPasswordFile != null && key == null) {
        throw invalid(
            "dengine.tls.key-password-file", keyPasswordFile, "dengine.tls.key is missing");
      }
      return Optional.of(
          new TlsFiles(path(authority), path(certificate), path(key), path(keyPasswordFile)));
    }

    /// The error for a file that cannot be used, with its property.
    RuntimeException unusable(TlsFileException cause) {
      String message = String.valueOf(cause.getMessage());
      for (Map.Entry<String, String> file : byProperty().entrySet()) {
        if (message.startsWith(Path.of(file.getValue()) + ": ")) {
          return invalid(file.getKey(), file.getValue(), cause);
        }
      }
      return cause;
    }

    private Map<String, String> byProperty() {
      Map<String, String> files = new LinkedHashMap<>();
      if (authority != null) {
        files.put("dengine.tls.authority", authority);
      }
      if (certificate != null) {
        files.put("dengine.tls.certificate", certificate);
      }
      if (key != null) {
        files.put("dengine.tls.key", key);
      }
      if (keyPasswordFile != null) {
        files.put("dengine.tls.key-password-file", keyPasswordFile);
      }
      return files;
    }

    private static Optional<Path> path(@Nullable String file) {
      return Optional.ofNullable(file).map(Path::of);
    }
  }

  /// A node in the JVM of the application.
  ///
  /// @param directory Directory of the node's data. Gives the application an EmbeddedEngine, or a
  ///     Replica if it has a SimpleStateMachine bean. Needs io.dengine:dengine and Java 21.
  /// @param temporary For tests. Whether the node runs alone, without a port, in a new directory
  ///     that is deleted when the context closes. Overrides directory, node-id, members, address
  ///     and join.
  /// @param nodeId Id of this node, at least 1. By default 1 where it is the only member.
  /// @param members Founding members of the cluster, this node included, each as id=host:port. By
  ///     default this node alone.
  /// @param address host:port where other members reach a node that joins, or one that founds a
  ///     cluster alone.
  /// @param join host:port of one or more members of an existing cluster that this node joins.
  /// @param clusterId Id of the cluster. By default found out or derived from the members.
  /// @param memory Memory budget from which the engine derives its limits, at least 64MB. By
  ///     default the whole heap.
  /// @param autoUpgrade Whether the cluster version rises automatically once all members support a
  ///     higher one. False on any member keeps a rollback possible until Admin.upgrade() is called.
  /// @param autoRepair Whether this node rebuilds its state from a healthy member when the state is
  ///     corrupt or differs from the majority's. If false, the node stops instead.
  /// @param priority Preference for this node as the leader, from 0 to 100.
  /// @param zone Failure domain of this node, such as a rack or an availability zone.
  record Embedded(
      @Nullable String directory,
      boolean temporary,
      @Nullable Integer nodeId,
      @DefaultValue List<String> members,
      @Nullable String address,
      @DefaultValue List<String> join,
      @Nullable Long clusterId,
      @Nullable DataSize memory,
      @DefaultValue("true") boolean autoUpgrade,
      @DefaultValue("true") boolean autoRepair,
      @DefaultValue("1") int priority,
      @DefaultValue("") String zone) {

    Embedded {
      directory = present(directory);
      nodeId = temporary ? null : nodeId;
      members = temporary ? List.of() : present(members);
      address = temporary ? null : present(address);
      join = temporary ? List.of() : present(join);
    }

    /// The property that asks for the node.
    String property() {
      return temporary ? "dengine.embedded.temporary" : "dengine.embedded.directory";
    }
  }

  /// The election among the instances of an application that uses remote servers.
  ///
  /// @param election Name of the election that chooses the instance that runs LeaderOnly methods.
  ///     By default spring.application.name.
  /// @param timeToLive How long the other instances wait when the elected one has died, at least
  ///     500 ms.
  record LeaderOnly(@Nullable String election, @DefaultValue("10s") Duration timeToLive) {

    LeaderOnly {
      election = present(election);
    }
  }

  /// Where ShedLock's locks are.
  ///
  /// @param prefix First part of each lock's key. Applications that share a cluster and not their
  ///     locks need different ones.
  record Shedlock(@DefaultValue("/shedlock/") String prefix) {}

  /// The registry of locks for Spring Integration.
  ///
  /// @param prefix First part of each lock's name. Applications that share a cluster and not their
  ///     locks need different ones.
  /// @param timeToLive How long others wait for a lock whose holder has died, at least 500 ms.
  record Integration(
      @DefaultValue("integration:") String prefix, @DefaultValue("10s") Duration timeToLive) {}

  /// Imported configuration.
  ///
  /// @param watch Whether imported properties follow changes in the cluster.
  record Config(@DefaultValue("true") boolean watch) {}

  /// How this instance appears in the service registry.
  ///
  /// @param enabled Whether Spring Cloud uses d-engine for discovery and registration.
  /// @param serviceName Name of the service. By default spring.application.name.
  /// @param instanceId Id that is unique within the service. By default host:port.
  /// @param host Host at which callers reach this instance. By default server.address, or else the
  ///     first non-loopback address.
  /// @param port Port at which callers reach this instance. By default the web server's.
  /// @param secure Whether callers use HTTPS. By default true if server.ssl is configured.
  /// @param metadata Names and values that callers see with this instance.
  /// @param timeToLive How long a crashed instance stays registered, at least 500 ms.
  record Discovery(
      @DefaultValue("false") boolean enabled,
      @Nullable String serviceName,
      @Nullable String instanceId,
      @Nullable String host,
      @Nullable Integer port,
      @Nullable Boolean secure,
      @DefaultValue Map<String, String> metadata,
      @DefaultValue("10s") Duration timeToLive) {

    Discovery {
      serviceName = present(serviceName);
      instanceId = present(instanceId);
      host = present(host);
    }
  }

  /// Rejects remote servers next to an engine: each component would have to choose a client.
  void requireNoEndpoints() {
    if (!endpoints.isEmpty()) {
      throw invalid(
          "dengine.endpoints",
          String.join(",", endpoints),
          embedded.property() + " is set as well; leave one of the two empty");
    }
  }

  private static @Nullable String present(@Nullable String text) {
    return StringUtils.hasText(text) ? text : null;
  }

  private static List<String> present(List<String> texts) {
    return texts.stream().filter(StringUtils::hasText).map(String::trim).toList();
  }

  static InvalidConfigurationPropertyValueException invalid(
      String property, Object value, String reason) {
    return new InvalidConfigurationPropertyValueException(property, value, reason);
  }

  static InvalidConfigurationPropertyValueException invalid(
      String property, Object value, RuntimeException cause) {
    InvalidConfigurationPropertyValueException error =
        invalid(property, value, String.valueOf(cause.getMessage()));
    error.addSuppressed(cause); // Spring has already set the cause to null
    return error;
  }
}
