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

/// The `dengine.*` configuration properties. An unknown property under `dengine.` is an error,
/// because a misspelled one would otherwise be silently ignored.
///
/// An empty value counts as unset, so one profile can clear what another has configured.
///
/// @param endpoints Addresses of one or more servers, as host:port. Creates a GrpcClient bean.
/// @param user User name with which the client authenticates to the servers.
/// @param password Password for dengine.user.
/// @param passwordFile File whose first line is the password for dengine.user.
/// @param allowPlaintextPassword Whether passwords may be sent to other machines without TLS.
/// @param serverName Host name that the servers' TLS certificates must match. Defaults to the host
///     of each endpoint.
/// @param deadline Timeout for each call, including retries. Defaults to 5 seconds.
/// @param readinessTimeout How long service discovery and the probes of an embedded node wait for
///     the application's runners. After that, it counts as ready unless it has refused traffic.
/// @param tls TLS certificate and key files. If none is set, connections use plaintext.
/// @param embedded Settings for a node embedded in the application.
/// @param leaderOnly Leader election for LeaderOnly methods when there is no embedded node.
/// @param shedlock Settings for ShedLock locks.
/// @param integration Settings for Spring Integration locks.
/// @param config The properties that spring.config.import reads from the cluster.
/// @param discovery Service discovery and registration with Spring Cloud.
/// @param sessions HTTP sessions that ClusterSessions stores in the cluster.
/// @param services Services of a remote cluster, by name. Creates a ReplicaClient bean for each.
@ConfigurationProperties(prefix = "dengine", ignoreUnknownFields = false)
record DEngineProperties(
    @DefaultValue List<String> endpoints,
    @Nullable String user,
    @Nullable String password,
    @Nullable String passwordFile,
    @Nullable Boolean allowPlaintextPassword,
    @Nullable String serverName,
    @Nullable Duration deadline,
    @DefaultValue("10s") Duration readinessTimeout,
    @DefaultValue Tls tls,
    @DefaultValue Embedded embedded,
    @DefaultValue LeaderOnly leaderOnly,
    @DefaultValue Shedlock shedlock,
    @DefaultValue Integration integration,
    @DefaultValue Config config,
    @DefaultValue Discovery discovery,
    @DefaultValue Sessions sessions,
    @DefaultValue Map<String, ReplicatedService> services) {

  private static final long MAX_READINESS_DAYS = 36_500;

  DEngineProperties {
    endpoints = nonBlank(endpoints);
    user = nonBlank(user);
    password = nonBlank(password);
    passwordFile = nonBlank(passwordFile);
    serverName = nonBlank(serverName);
  }

  /// Certificates and keys, as PEM files that are reloaded when they change.
  ///
  /// @param authority PEM file with the trusted certificate authority (CA) certificates. Defaults
  ///     to the JVM's trust store.
  /// @param certificate PEM file with this application's TLS certificate.
  /// @param key PEM file with the private key for dengine.tls.certificate.
  /// @param keyPasswordFile File whose first line is the password of an encrypted key.
  record Tls(
      @Nullable String authority,
      @Nullable String certificate,
      @Nullable String key,
      @Nullable String keyPasswordFile) {

    Tls {
      authority = nonBlank(authority);
      certificate = nonBlank(certificate);
      key = nonBlank(key);
      keyPasswordFile = nonBlank(keyPasswordFile);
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

    /// Creates the error for an unusable file, naming its property.
    RuntimeException unusable(TlsFileException cause) {
      for (Map.Entry<String, String> file : byProperty().entrySet()) {
        if (cause.isAbout(file.getValue())) {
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

  /// The short properties of a node embedded in the application's JVM. They have no defaults here,
  /// which would override the long forms of [SettingProperties] and the file.
  ///
  /// @param directory Data directory of the embedded node. Creates an EmbeddedEngine bean, or a
  ///     Replica bean if the application has a SimpleStateMachine bean. Needs io.dengine:dengine
  ///     and Java 21.
  /// @param temporary For tests. Whether the node runs alone, without a port, in a new directory
  ///     that is deleted when the context closes. Overrides config-file, and all properties
  ///     for members, ports and files.
  /// @param configFile TOML file with the node's settings, which properties override. Starts an
  ///     embedded node, like directory.
  /// @param nodeId Id of the embedded node, at least 1. Defaults to 1 in a single-node cluster.
  /// @param members Initial members of the cluster, including this node, each as id=host:port.
  ///     Defaults to a single-node cluster.
  /// @param address The host:port at which other members reach this node. Set it when the node
  ///     joins an existing cluster or bootstraps a single-node cluster.
  /// @param join host:port of one or more members of an existing cluster that this node joins.
  /// @param memory Memory budget from which the engine derives its limits, at least 64MB. Defaults
  ///     to the whole heap.
  /// @param autoUpgrade Whether the cluster version rises automatically once all members support a
  ///     higher one. False on any member keeps a rollback possible until Admin.upgrade() is called.
  ///     Defaults to true.
  /// @param autoRepair Whether this node rebuilds its state from a healthy member when the state is
  ///     corrupt or differs from the majority's. If false, the node stops instead. Defaults to
  ///     true.
  /// @param priority Preference for this node as the leader, from 0 to 100. Defaults to 1.
  /// @param zone Failure domain of this node, such as a rack or an availability zone.
  record Embedded(
      @Nullable String directory,
      boolean temporary,
      @Nullable String configFile,
      @Nullable Integer nodeId,
      @DefaultValue List<String> members,
      @Nullable String address,
      @DefaultValue List<String> join,
      @Nullable DataSize memory,
      @Nullable Boolean autoUpgrade,
      @Nullable Boolean autoRepair,
      @Nullable Integer priority,
      @Nullable String zone) {

    Embedded {
      temporary = temporary || TrainingRun.isActive();
      directory = nonBlank(directory);
      configFile = temporary ? null : nonBlank(configFile);
      zone = nonBlank(zone);
      nodeId = temporary ? null : nodeId;
      members = temporary ? List.of() : nonBlank(members);
      address = temporary ? null : nonBlank(address);
      join = temporary ? List.of() : nonBlank(join);
    }
  }

  /// How the instances of an application agree on the one that runs a LeaderOnly method.
  ///
  /// @param election Name of the election that chooses the instance that runs LeaderOnly methods
  ///     with remote servers. Defaults to spring.application.name.
  /// @param timeToLive How long the other instances wait after the one that was elected or was
  ///     running a method has died, at least 500 ms.
  record LeaderOnly(@Nullable String election, @DefaultValue("10s") Duration timeToLive) {

    LeaderOnly {
      election = nonBlank(election);
    }
  }

  /// Settings for ShedLock locks.
  ///
  /// @param prefix Key prefix for ShedLock locks. Applications that share a cluster but must not
  ///     share locks need different prefixes.
  record Shedlock(@DefaultValue("/shedlock/") String prefix) {}

  /// The registry of locks for Spring Integration.
  ///
  /// @param prefix Name prefix for Spring Integration locks. Applications that share a cluster but
  ///     must not share locks need different prefixes.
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
  /// @param serviceName Service name to register. Defaults to spring.application.name.
  /// @param instanceId Id that is unique within the service. Defaults to host:port.
  /// @param host Host at which callers reach this instance. Defaults to server.address, or else the
  ///     first non-loopback address.
  /// @param port Port at which callers reach this instance. Defaults to the web server's.
  /// @param secure Whether callers use HTTPS. Defaults to true if server.ssl is configured.
  /// @param metadata Key-value pairs that are published with this service instance.
  /// @param timeToLive How long a crashed instance stays registered, at least 500 ms.
  /// @param healthInterval Time between two checks of the application's health. Two failed checks
  ///     in a row deregister the instance. 0 turns the checks off.
  record Discovery(
      @DefaultValue("false") boolean enabled,
      @Nullable String serviceName,
      @Nullable String instanceId,
      @Nullable String host,
      @Nullable Integer port,
      @Nullable Boolean secure,
      @DefaultValue Map<String, String> metadata,
      @DefaultValue("10s") Duration timeToLive,
      @DefaultValue("5s") Duration healthInterval) {

    Discovery {
      serviceName = nonBlank(serviceName);
      instanceId = nonBlank(instanceId);
      host = nonBlank(host);
    }
  }

  /// HTTP sessions.
  ///
  /// @param allowedPackages Packages whose classes may be stored in a session, each with its
  ///     subpackages. The application's own packages, common JDK types, and those that Spring MVC
  ///     and Spring Security store are always allowed.
  record Sessions(@DefaultValue List<String> allowedPackages) {

    Sessions {
      allowedPackages = nonBlank(allowedPackages);
    }
  }

  /// Validated here, because an error in the constructor would not name the property.
  @Override
  public Duration readinessTimeout() {
    if (readinessTimeout.isNegative() || readinessTimeout.toDays() > MAX_READINESS_DAYS) {
      throw invalid(
          "dengine.readiness-timeout",
          readinessTimeout,
          "permitted: 0 to " + MAX_READINESS_DAYS + "d");
    }
    return readinessTimeout;
  }

  private static @Nullable String nonBlank(@Nullable String text) {
    return StringUtils.hasText(text) ? text : null;
  }

  private static List<String> nonBlank(List<String> texts) {
    return texts.stream().filter(StringUtils::hasText).map(String::trim).toList();
  }

  static InvalidConfigurationPropertyValueException invalid(
      String property, Object value, String reason) {
    return new InvalidConfigurationPropertyValueException(property, value, reason);
  }

  static InvalidConfigurationPropertyValueException invalid(
      String property, Object value, RuntimeException cause) {
    return invalid(property, value, String.valueOf(cause.getMessage()), cause);
  }

  static InvalidConfigurationPropertyValueException invalid(
      String property, Object value, String reason, RuntimeException cause) {
    InvalidConfigurationPropertyValueException error = invalid(property, value, reason);
    error.addSuppressed(cause); // Spring has already set the cause to null
    return error;
  }

  /// A service that runs in another process.
  ///
  /// @param events Class of the service's events, or java.lang.Void if the application does not
  ///     subscribe.
  /// @param endpoints Addresses of the service's nodes. Defaults to dengine.endpoints.
  record ReplicatedService(@Nullable Class<?> events, @DefaultValue List<String> endpoints) {}
}
