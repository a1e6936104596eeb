package dengine.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Client;
import dengine.client.GrpcClient;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedNode;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.fixtures.TestPorts;
import dengine.server.config.EffectiveSetting;
import dengine.server.config.HostPort;
import dengine.server.config.ServerConfig;
import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import dengine.tls.TlsFiles;
import dengine.tls.TlsMode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.test.util.ReflectionTestUtils;

/// How properties and a file become the settings of an embedded node.
class SettingPropertiesTest {

  private static final String PREFIX = "dengine.embedded.";

  @TempDir private static Path certificates;
  @TempDir private Path files;

  @BeforeAll
  static void issueCertificates() throws IOException {
    Duration validity = Duration.ofDays(365);
    CertificateAuthority ca = CertificateAuthority.create("test", validity);
    ca.own().write(pem("ca.crt"), pem("ca.key"));
    ca.node("node", List.of("127.0.0.1"), NodeTls.PEER_NAME, validity)
        .write(pem("node.crt"), pem("node.key"));
    Files.writeString(pem("password"), "admin\ncorrect horse battery\n");
  }

  static Stream<Arguments> everySettingAndKindOfNode() {
    return ServerConfig.defaults().effective().stream()
        .flatMap(one -> Stream.of(false, true).map(replica -> Arguments.of(one.key(), replica)));
  }

  @Tag("slow")
  @ParameterizedTest(name = "{0}, replica={1}")
  @MethodSource("everySettingAndKindOfNode")
  void everySettingIsHonoredOrRejected(String key, boolean replica) {
    String property = PREFIX + key.replace('_', '-');
    // The starter's default differs from the setting's, and only an engine has a history.
    String value = key.equals("storage.history.enable") && !replica ? "true" : sample(key);
    ApplicationContextRunner application =
        with(companions(key)).withPropertyValues(property + "=" + value, "HOSTNAME=app-1");

    (replica ? application.withBean(ReplicaTest.Counter.class) : application)
        .run(
            context -> {
              if (context.getStartupFailure() == null) {
                EffectiveSetting reached = find(settings(context.getBean(EmbeddedNode.class)), key);
                assertThat(reached.origin()).hasToString(property);
                assertThat(reached.toml()).isEqualTo(toml(key, value));
              } else {
                assertThat(context.getStartupFailure())
                    .hasStackTraceContaining("Property " + property + " with value")
                    .hasStackTraceContaining(reasonToReject(key, replica));
              }
            });
  }

  private static String reasonToReject(String key, boolean replica) {
    if (key.equals("cluster.join")) {
      return "127.0.0.1:"; // nothing listens there
    }
    if (replica) {
      return key.equals("cluster.serve_clients")
          ? "a Replica serves no remote callers"
          : "applies only to the key-value store";
    }
    return key.equals("storage.state_machine") ? "dengine-rocksdb" : "(an engine must honor it)";
  }

  /// A valid value that is not the default. Numbers and flags need no entry.
  private String sample(String key) {
    return switch (key) {
      case "cluster.cluster_id" -> "c0ffee";
      case "cluster.listen_address",
          "cluster.join",
          "monitoring.http_address",
          "monitoring.service_api_address" ->
          TestPorts.address();
      case "cluster.initial_cluster" -> "1=" + TestPorts.address();
      case "cluster.member_pattern" -> "127.0.0.{ordinal}:" + TestPorts.port();
      case "cluster.serve_clients", "monitoring.console_keys", "security.tls.client_certificates" ->
          "true";
      case "cluster.zone", "security.tls.peer_names" -> "other";
      case "cluster.db_root_dir", "backup.directory", "security.audit_file" ->
          files.resolve("other").toString();
      case "raft.election.election_timeout_max" -> "1m";
      case "raft.persistence.strategy" -> "MemFirst";
      case "raft.read_consistency.default_policy" -> "LeaseRead";
      case "raft.read_consistency.clock_drift_bound" -> "0.25";
      case "storage.state_machine" -> "rocksdb";
      case "storage.history.retention" -> "manual";
      case "storage.rocksdb_memory", "limits.max_data_size" -> "16MiB";
      case "limits.max_value_size" -> "1KiB";
      case "security.administrator_file", "security.tls.key_password_file" ->
          pem("password").toString();
      case "security.tls.mode" -> "accept";
      case "security.tls.certificate" -> pem("node.crt").toString();
      case "security.tls.key" -> pem("node.key").toString();
      case "security.tls.authority", "security.tls.peer_authority" -> pem("ca.crt").toString();
      default -> nextTo(find(ServerConfig.defaults(), key));
    };
  }

  private static String nextTo(EffectiveSetting standard) {
    if (standard.toml().matches("true|false")) {
      return String.valueOf(!Boolean.parseBoolean(standard.toml()));
    }
    Matcher amount = Pattern.compile("\"?(\\d+)(\\w*)\"?").matcher(standard.toml());
    assertThat(amount.matches()).as("%s needs a sample value", standard.key()).isTrue();
    long number = Long.parseLong(amount.group(1));
    return (number > 3 ? number - 1 : number + 1) + amount.group(2);
  }

  /// The other properties that a setting needs.
  private String[] companions(String key) {
    List<String> needed = new ArrayList<>();
    if (!key.equals("cluster.db_root_dir")) {
      needed.add("directory=" + files.resolve("data"));
    }
    switch (key) {
      case "cluster.member_pattern" -> needed.add("cluster.first-ordinal=1");
      case "cluster.initial_size", "cluster.first_ordinal" ->
          needed.addAll(
              List.of(
                  "cluster.member-pattern=" + sample("cluster.member_pattern"),
                  "cluster.first-ordinal=1"));
      case "cluster.join" ->
          needed.addAll(List.of("address=" + TestPorts.address(), "cluster.join-timeout=200ms"));
      case "cluster.serve_clients", "security.audit_file" -> needed.add("address=127.0.0.1:0");
      case "backup.continuous", "backup.interval", "backup.retain" ->
          needed.add("backup.directory=" + files.resolve("backups"));
      default -> {}
    }
    if (key.startsWith("security.tls.")) {
      Stream.of("certificate", "key", "authority")
          .map(name -> "security.tls." + name)
          .filter(other -> !other.equals(key))
          .forEach(other -> needed.add(other + "=" + sample(other)));
    }
    return needed.toArray(String[]::new);
  }

  /// How the settings print a value.
  private String toml(String key, String value) {
    var builder =
        ServerConfig.builder()
            .set("backup.directory", "backups")
            .environment(Map.of("HOSTNAME", "app-1"));
    for (String name : List.of("certificate", "key", "authority")) {
      builder.set("security.tls." + name, sample("security.tls." + name));
    }
    return find(builder.set(key, value).build(), key).toml();
  }

  @Test
  void aDirectoryAloneGivesTheDefaultsOfAnEngineConfigWithoutAPortOrHistory() {
    started(
        application(),
        node ->
            assertThat(node.config())
                .isEqualTo(
                    EngineConfig.of(files.resolve("data"))
                        .withClusterId(node.config().effectiveClusterId())));
  }

  @Test
  void shortPropertiesKeepTheirMeaning() {
    String own = TestPorts.address();
    String other = TestPorts.address();

    started(
        application("members=1=" + other + ",2=" + own, "node-id=2", "priority=7")
            .withPropertyValues("dengine.deadline=2h"),
        node -> {
          assertThat(node.config().members())
              .containsExactly(MemberAddress.voter(1, other), MemberAddress.voter(2, own));
          assertThat(node.config().deadline()).isEqualTo(Duration.ofHours(2));
          assertThat(settings(node).listenAddress()).hasToString(own);
          assertThat(settings(node).priority()).isEqualTo(7);
        });
  }

  @Test
  @Tag("slow")
  void aNodeJoinsWithShortPropertiesAndServesRemoteClients() {
    String seed = TestPorts.address();
    String own = TestPorts.address();
    ApplicationContextRunner second =
        with("directory=" + files.resolve("second"), "node-id=2", "address=" + own, "join=" + seed);

    started(
        application("address=" + seed, "cluster.serve-clients=true"),
        first ->
            started(
                second,
                joined -> {
                  try (Client client = GrpcClient.connect(seed)) {
                    assertThat(client.members())
                        .extracting(member -> member.address())
                        .containsExactlyInAnyOrder(seed, own);
                  }
                }));
  }

  @Test
  void theListenAddressMayDifferFromTheNodesOwn() {
    String listen = TestPorts.address();
    String own = TestPorts.address();

    started(
        application("address=" + own, "cluster.node-id=4", "cluster.listen-address=" + listen),
        node -> {
          assertThat(node.config().self()).isEqualTo(MemberAddress.voter(4, own));
          int port = HostPort.parse(listen).port();
          assertThatThrownBy(
                  () -> new ServerSocket(port, 0, InetAddress.getLoopbackAddress()).close())
              .isInstanceOf(IOException.class);
        });
  }

  @Test
  void theHostNameOfTheEnvironmentChoosesTheMember() {
    int port = TestPorts.port();

    started(
        application("cluster.member-pattern=127.0.0.{ordinal}:" + port, "cluster.first-ordinal=1")
            .withPropertyValues("HOSTNAME=app-2"),
        node ->
            assertThat(node.config().self())
                .isEqualTo(MemberAddress.voter(2, "127.0.0.2:" + port)));
  }

  @Test
  void yamlMayHaveListsAndNumbers() throws IOException {
    String yaml =
        """
        dengine.embedded:
          raft:
            election.election-timeout-min: 700
            read-consistency.clock-drift-bound: 0.25
          storage.history.enable: true
          security.tls.peer-names: [a, b]
        """;
    PropertySource<?> source =
        new YamlPropertySourceLoader()
            .load("yaml", new ByteArrayResource(yaml.getBytes(UTF_8)))
            .get(0);

    started(
        from(source),
        node -> {
          assertThat(node.config().raft().electionTimeout()).isEqualTo(Duration.ofMillis(700));
          assertThat(node.config().raft().clockDriftBound()).isEqualTo(0.25);
          assertThat(node.config().keepsHistory()).isTrue();
          assertThat(node.config().tls().peerNames()).containsExactly("a", "b");
        });
  }

  @Test
  void environmentVariablesWorkWithAndWithoutUnderscoresForDashes() {
    started(
        variables(
            Map.of(
                "DENGINE_EMBEDDED_RAFT_ELECTION_ELECTIONTIMEOUTMIN", "700ms",
                "DENGINE_EMBEDDED_LIMITS_MAX_TXN_OPS", "17",
                "DENGINE_EMBEDDED_SECURITY_TLS_PEERNAMES_0", "a",
                "DENGINE_EMBEDDED_SECURITY_TLS_PEERNAMES_1", "b",
                "DENGINE_EMBEDDED_CLUSTER_CLUSTERID", "a",
                "DENGINE_EMBEDDED_SERVICE_HOST", "set by Kubernetes")),
        node -> {
          assertThat(node.config().raft().electionTimeout()).isEqualTo(Duration.ofMillis(700));
          assertThat(node.config().limits().maxOperations()).isEqualTo(17);
          assertThat(node.config().tls().peerNames()).containsExactly("a", "b");
          assertThat(node.config().effectiveClusterId()).isEqualTo(10);
        });
  }

  @Test
  void propertiesOverrideTheFileButTheirDefaultsDoNot() throws IOException {
    String own = TestPorts.address();
    Path file =
        toml(
            """
            cluster.db_root_dir = '%s'
            cluster.node_id = 3
            cluster.priority = 9
            cluster.auto_upgrade = false
            cluster.zone = "file"
            limits.max_txn_ops = 17
            limits.max_keys_per_read = 17
            storage.history.enable = true
            """
                .formatted(files.resolve("data")));

    started(
        with("config-file=" + file, "zone=short", "limits.max-txn-ops=18", "address=" + own),
        node -> {
          assertThat(node.config().dataDir()).isEqualTo(files.resolve("data"));
          assertThat(node.config().self()).isEqualTo(MemberAddress.voter(3, own));
          assertThat(node.config().keepsHistory()).isTrue();
          assertThat(node.config().limits().maxKeysPerRead()).isEqualTo(17);
          assertThat(node.config().limits().maxOperations()).isEqualTo(18);
          assertThat(settings(node).priority()).isEqualTo(9);
          assertThat(settings(node).autoUpgrade()).isFalse();
          assertThat(settings(node).zone()).contains("short");
        });
  }

  @Test
  void anErrorInTheFileIsNamedWithItsLine() throws IOException {
    Path file = toml("\ncluster.priority = 1000");

    fails(
        application("config-file=" + file),
        "Property dengine.embedded.config-file with",
        file + ":2:");
  }

  @ParameterizedTest
  @CsvSource({
    "cluster.member-patern=a, Property dengine.embedded.cluster.member-patern with, no such",
    "cluster.member.pattern=a, Property dengine.embedded.cluster.member.pattern with, no such",
    "clutser.zone=a, Property dengine.embedded.clutser.zone with, no such",
    "backup.retain=0, Property dengine.embedded.backup.retain with, from 1 to 10000",
    "backup.continuous=true, Property dengine.embedded.backup.continuous with, backup.directory",
    "priority=101, Property dengine.embedded.priority with, from 0 to 100",
    "cluster.join=127.0.0.1:1, Property dengine.embedded.cluster.join with, address is missing",
    "cluster.serve-clients=true, Property dengine.embedded.cluster.serve-clients with, own port",
    "raft.election.election-timeout-min=10ms, Property dengine.embedded.raft.repl, must be less"
  })
  void anUnknownOrInvalidPropertyIsNamed(String property, String name, String reason) {
    fails(application(property), name, reason);
  }

  @ParameterizedTest
  @CsvSource({
    "embedded.zone, a, cluster.zone",
    "embedded.priority, 1, cluster.priority",
    "embedded.node-id, 1, cluster.node-id",
    "embedded.auto-upgrade, true, cluster.auto-upgrade",
    "embedded.auto-repair, true, cluster.auto-repair",
    "embedded.directory, data, cluster.db-root-dir",
    "embedded.members, 1=127.0.0.1:1, cluster.initial-cluster",
    "embedded.address, 127.0.0.1:1, cluster.initial-cluster",
    "embedded.join, 127.0.0.1:1, cluster.join",
    "deadline, 1s, raft.general-raft-timeout-duration-in-ms",
    "tls.authority, ca.crt, security.tls.authority"
  })
  void aShortPropertyAndItsLongFormExcludeEachOther(String name, String value, String longForm) {
    fails(
        application(longForm + "=" + value).withPropertyValues("dengine." + name + "=" + value),
        "Property " + PREFIX + longForm + " with",
        "dengine." + name + " sets it too");
  }

  @ParameterizedTest
  @ValueSource(strings = {"dengine.tls.", PREFIX + "security.tls."})
  void certificatesMakeTlsRequiredUnlessAModeIsGiven(String prefix) {
    ApplicationContextRunner application =
        application()
            .withPropertyValues(
                prefix + "authority=" + pem("ca.crt"),
                prefix + "certificate=" + pem("node.crt"),
                prefix + "key=" + pem("node.key"));
    TlsFiles expected =
        TlsFiles.trusting(pem("ca.crt")).withIdentity(pem("node.crt"), pem("node.key"));

    started(
        application,
        node -> assertThat(node.config().tls()).isEqualTo(NodeTls.UNSET.withFiles(expected)));
    started(
        application.withPropertyValues(PREFIX + "security.tls.mode=prefer"),
        node -> assertThat(node.config().tls().mode()).isEqualTo(TlsMode.PREFER));
  }

  @Test
  void allInterfacesNeedACertificateOrAWrittenMode() {
    ApplicationContextRunner application =
        application().withPropertyValues(PREFIX + "address=0.0.0.0:0");

    application.run(
        context ->
            assertThat(context.getStartupFailure())
                .hasStackTraceContaining("Property " + PREFIX + "security.tls.mode"));
  }

  @Test
  void aMissingCertificateFailsOnlyANodeWithAPort() {
    String[] missing = {
      "dengine.tls.authority=" + pem("ca.crt"),
      "dengine.tls.certificate=" + pem("missing.crt"),
      "dengine.tls.key=" + pem("node.key")
    };

    started(
        application().withPropertyValues(missing), node -> assertThat(node.isLeader()).isTrue());
    fails(
        application("address=127.0.0.1:0").withPropertyValues(missing),
        "Property dengine.tls.certificate with",
        "missing.crt");
  }

  @Test
  void anHttpPortInUseIsNamed() throws IOException {
    try (ServerSocket used = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      fails(
          application(
                  "cluster.member-pattern=127.0.0.{ordinal}:" + TestPorts.port(),
                  "cluster.first-ordinal=1",
                  "monitoring.http-address=127.0.0.1:" + used.getLocalPort())
              .withPropertyValues("HOSTNAME=app-1"),
          "Property dengine.embedded.monitoring.http-address with",
          "cannot listen");
    }
  }

  @Test
  void aTemporaryNodeRunsAloneWithoutPortsWhateverIsConfigured() {
    Path production = files.resolve("production");

    started(
        application(
            "temporary=true",
            "config-file=" + production.resolve("dengine.toml"),
            "cluster.db-root-dir=" + production,
            "cluster.member-pattern=127.0.0.{ordinal}:" + TestPorts.port(),
            "cluster.listen-address=" + TestPorts.address(),
            "cluster.serve-clients=true",
            "monitoring.http-address=" + TestPorts.address(),
            "backup.directory=" + production,
            "backup.continuous=true",
            "security.audit-file=" + production.resolve("audit.log"),
            "security.tls.certificate=" + production.resolve("node.crt"),
            "limits.max-txn-ops=17"),
        node -> {
          assertThat(((EmbeddedEngine) node).client().put("key", "value")).isPositive();
          assertThat(node.config().members()).containsExactly(MemberAddress.voter(1, ""));
          assertThat(node.httpAddress()).isEmpty();
          assertThat(node.config().limits().maxOperations()).isEqualTo(17);
        });
    assertThat(files).isEmptyDirectory();
  }

  private ApplicationContextRunner application(String... properties) {
    return with(properties).withPropertyValues(PREFIX + "directory=" + files.resolve("data"));
  }

  private static ApplicationContextRunner with(String... properties) {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                DEngineAutoConfiguration.class,
                ReplicaAutoConfiguration.class,
                GrpcClientAutoConfiguration.class,
                EmbeddedEngineAutoConfiguration.class))
        .withPropertyValues(Stream.of(properties).map(PREFIX::concat).toArray(String[]::new));
  }

  private ApplicationContextRunner variables(Map<String, Object> variables) {
    return from(new SystemEnvironmentPropertySource("systemEnvironment", variables));
  }

  private ApplicationContextRunner from(PropertySource<?> source) {
    return application()
        .withInitializer(context -> context.getEnvironment().getPropertySources().addFirst(source));
  }

  private Path toml(String text) throws IOException {
    return Files.writeString(files.resolve("dengine.toml"), text);
  }

  private static Path pem(String name) {
    return certificates.resolve(name);
  }

  private static void started(ApplicationContextRunner application, Consumer<EmbeddedNode> check) {
    application.run(context -> check.accept(context.getBean(EmbeddedNode.class)));
  }

  private static void fails(ApplicationContextRunner application, String name, String reason) {
    application.run(
        context ->
            assertThat(context)
                .getFailure()
                .hasStackTraceContaining(name)
                .hasStackTraceContaining(reason));
  }

  /// The settings that the running node uses, which it does not expose.
  private static ServerConfig settings(EmbeddedNode node) {
    Object part = node;
    for (String field : List.of("host", "operations", "settings")) {
      part = Objects.requireNonNull(ReflectionTestUtils.getField(part, field));
    }
    return (ServerConfig) part;
  }

  private static EffectiveSetting find(ServerConfig config, String key) {
    return config.effective().stream().filter(one -> one.key().equals(key)).findAny().orElseThrow();
  }
}
