package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Client;
import dengine.client.GrpcClient;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedNode;
import dengine.embedded.MemberAddress;
import dengine.embedded.Replica;
import dengine.fixtures.Document;
import dengine.fixtures.TestPorts;
import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import dengine.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/// The environment variables that the manual names, in an application with the starter.
class VariablesTest {

  private static final Pattern VARIABLE =
      Pattern.compile("\\b((DENGINE|RAFT_|XDG)_[A-Z_]*[A-Z]|CONFIG_PATH|HOSTNAME|COLUMNS)\\b");

  /// What Kubernetes sets for a Service named `dengine`.
  static final Map<String, String> SERVICE_LINKS =
      Map.of(
          "DENGINE_PORT", "tcp://127.0.0.1:9081",
          "DENGINE_PORT_9081_TCP", "tcp://127.0.0.1:9081",
          "DENGINE_PORT_9081_TCP_ADDR", "127.0.0.1",
          "DENGINE_PORT_9081_TCP_PORT", "9081",
          "DENGINE_SERVICE_HOST", "127.0.0.1",
          "DENGINE_SERVICE_PORT", "9081",
          "DENGINE_SERVICE_PORT_GRPC", "9081");

  @TempDir private Path files;

  @Test
  @Tag("slow")
  void noVariableInTheManualBreaksAClient() throws IOException {
    Set<String> names = namesInTheManual();
    assertThat(names).contains("DENGINE_CONFIG", "DENGINE_TLS_CA", "RAFT__CLUSTER__NODE_ID");
    // These are properties, which other tests cover.
    names.removeIf(name -> name.matches("DENGINE_(ENDPOINTS|USER|PASSWORD|ALLOW_|EMBEDDED_).*"));
    String file = settings("").toString();

    for (String name : names) {
      with(Map.of(name, file))
          .withPropertyValues("dengine.endpoints=" + TestPorts.address())
          .run(
              context -> {
                assertThat(context).as(name).hasSingleBean(Client.class);
                assertThat(context).as(name).doesNotHaveBean(EmbeddedNode.class);
                assertThat(ConfigImport.connectionIn(context.getEnvironment()).config().watch())
                    .isTrue();
              });
    }
  }

  @Test
  void theOtherVariablesOfTheManualAndOfKubernetesDoNotAffectANode() throws IOException {
    Map<String, String> variables = new HashMap<>(SERVICE_LINKS);
    namesInTheManual().stream()
        .filter(name -> !name.matches(".*__.*|DENGINE_(CONFIG|EMBEDDED_.*)"))
        .forEach(name -> variables.put(name, "something else"));
    variables.put("DENGINE_ALLOW_PLAINTEXT_PASSWORD", "true"); // also a property, so it is parsed
    variables.put("DENGINE_BACKUP_DIRECTORY", "a placeholder of the application");

    with(variables)
        .withPropertyValues("dengine.embedded.directory=" + files)
        .run(context -> assertThat(context.getBean(Client.class).put("a", "b")).isPositive());
  }

  /// An operator's shell, in another directory than the one with the certificates.
  private static Map<String, String> exportedForTheCommand() {
    return new HashMap<>(
        Map.of(
            "DENGINE_ENDPOINTS", TestPorts.address(),
            "DENGINE_USER", "root",
            "DENGINE_TLS_CA", "pki/ca.crt",
            "DENGINE_CERT", "pki/root.crt",
            "DENGINE_KEY", "pki/root.key"));
  }

  @Test
  void theVariablesOfTheCommandDoNotAffectAnyKindOfNode() throws IOException {
    var shell = with(exportedForTheCommand());
    Map<String, String> pod = exportedForTheCommand();
    pod.put("DENGINE_CONFIG", settings("").toString());

    for (ApplicationContextRunner application :
        List.of(
            shell.withPropertyValues("dengine.embedded.temporary=true"),
            shell
                .withPropertyValues("dengine.embedded.directory=" + files.resolve("replica"))
                .withBean(ReplicaTest.Counter.class),
            shell.withBean(EmbeddedEngine.class, () -> EmbeddedEngine.start(files.resolve("own"))),
            with(pod).withUserConfiguration(EventConsumerTest.Shop.class))) {
      application.run(
          context ->
              assertThat(context)
                  .hasSingleBean(EmbeddedNode.class)
                  .doesNotHaveBean(GrpcClient.class));
    }
  }

  @Test
  void anEmbeddedApplicationImportsNothingFromTheServersOfTheCommand() {
    with(exportedForTheCommand())
        .withPropertyValues("dengine.embedded.temporary=true")
        .run(
            context ->
                assertThat(ConfigImport.connectionIn(context.getEnvironment()).endpoints())
                    .isEmpty());
  }

  @Test
  void aReplicaUsesTheVariableIfAPropertyRefersToIt() {
    with(Map.of("DENGINE_ENDPOINTS", TestPorts.address()))
        .withInitializer(
            context ->
                context
                    .getEnvironment()
                    .getPropertySources()
                    .addLast(
                        new MapPropertySource(
                            "file", Map.of("dengine.endpoints", "${DENGINE_ENDPOINTS}"))))
        .withPropertyValues("dengine.embedded.temporary=true")
        .withBean(ReplicaTest.Counter.class)
        .run(context -> assertThat(context).hasSingleBean(GrpcClient.class));
  }

  @ParameterizedTest
  @ValueSource(strings = {"DENGINE_CONFIG", "CONFIG_PATH"})
  void aFileInAVariableIsEnoughToStartANode(String variable) throws IOException {
    int port = TestPorts.port();
    Path file = settings("member_pattern = '127.0.0.{ordinal}:" + port + "'\nfirst_ordinal = 1");
    var application = with(Map.of(variable, file.toString(), "HOSTNAME", "app-2"));

    application.run(
        context -> {
          var config = context.getBean(EmbeddedEngine.class).config();
          assertThat(config.self()).isEqualTo(MemberAddress.voter(2, "127.0.0.2:" + port));
          assertThat(config.dataDir()).isEqualTo(files.resolve("data"));
        });
  }

  @Test
  void aVariableMayScheduleTheBackupsThatAPropertyPlaces() {
    with(Map.of("DENGINE__CLUSTER__NODE_ID", "4", "DENGINE__BACKUP__INTERVAL", "5m"))
        .withPropertyValues(
            "dengine.embedded.directory=" + files.resolve("data"),
            "dengine.embedded.address=" + TestPorts.address(),
            "dengine.embedded.cluster.serve-clients=true",
            "dengine.embedded.backup.directory=" + files.resolve("backups"))
        .run(context -> assertThat(context.getBean(EmbeddedEngine.class).nodeId()).isEqualTo(4));
  }

  @Test
  void aVariableIsEnoughForTheDirectoryOfAReplica() {
    with(Map.of("DENGINE__CLUSTER__DB_ROOT_DIR", files.toString()))
        .withBean(ReplicaTest.Counter.class)
        .run(
            context ->
                assertThat(context.getBean(Replica.class).config().dataDir()).isEqualTo(files));
  }

  @Test
  void propertiesOverrideVariablesWhichOverrideTheFile() throws IOException {
    Path file = settings("[limits]\nmax_txn_ops = 11\nmax_keys_per_read = 11\nmax_key_size = 11");

    with(Map.of(
            "DENGINE_CONFIG",
            file.toString(),
            "DENGINE__CLUSTER__DB_ROOT_DIR",
            files.resolve("variable").toString(),
            "DENGINE__LIMITS__MAX_TXN_OPS",
            "12",
            "RAFT__LIMITS__MAX_KEYS_PER_READ",
            "12"))
        .withPropertyValues(
            "dengine.embedded.directory=" + files.resolve("property"),
            "dengine.embedded.address=127.0.0.1:0",
            "dengine.embedded.cluster.serve-clients=true",
            "dengine.embedded.limits.max-txn-ops=13")
        .run(
            context -> {
              var config = context.getBean(EmbeddedNode.class).config();
              assertThat(config.dataDir()).isEqualTo(files.resolve("property"));
              assertThat(config.limits().maxOperations()).isEqualTo(13);
              assertThat(config.limits().maxKeysPerRead()).isEqualTo(12);
              assertThat(config.limits().maxKeyBytes()).isEqualTo(11);
            });
  }

  @Test
  void aVariableOverridesTheDirectoryOfAFileInAPropertyUnlessThatHasData() throws IOException {
    String property = "dengine.embedded.config-file=" + settings("");
    var application =
        with(Map.of(
                "DENGINE_CONFIG", files.resolve("missing.toml").toString(),
                "DENGINE__CLUSTER__DB_ROOT_DIR", files.resolve("variable").toString()))
            .withPropertyValues(
                property,
                "dengine.embedded.address=127.0.0.1:0",
                "dengine.embedded.cluster.serve-clients=true");
    Files.createFile(Files.createDirectory(files.resolve("data")).resolve(".gitkeep"));
    application.run(
        context ->
            assertThat(context.getBean(EmbeddedNode.class).config().dataDir())
                .isEqualTo(files.resolve("variable")));

    with(Map.of())
        .withPropertyValues(property)
        .run(context -> context.getBean(Client.class).put("earlier", "release"));
    application.run(
        context -> assertThat(context).getFailure().hasStackTraceContaining("has data there and"));

    Files.move(files.resolve("variable"), files.resolve("aside"));
    application.run(
        context -> assertThat(context.getBean(Client.class).get("earlier")).isPresent());
  }

  @Test
  void aSyntaxErrorInTheFileInConfigPathIsReported() throws IOException {
    with(Map.of("CONFIG_PATH", settings("initial_cluster = 1=a:1,2=b:1").toString()))
        .run(context -> assertThat(context).getFailure().hasStackTraceContaining("dengine.toml"));
  }

  @Test
  void theFileOfOtherSoftwareInConfigPathIsIgnored() throws IOException {
    Path own = Files.writeString(files.resolve("shop.toml"), "[storage]\nbucket = 'orders'");

    with(Map.of("CONFIG_PATH", own.toString()))
        .run(context -> assertThat(context).doesNotHaveBean(EmbeddedNode.class));
  }

  @Test
  void aTemporaryNodeIgnoresTheVariables() {
    with(Map.of("DENGINE_CONFIG", "missing.toml", "DENGINE__CLUSTER__NODE_ID", "7"))
        .withPropertyValues("dengine.embedded.temporary=true")
        .run(context -> assertThat(context.getBean(EmbeddedNode.class).nodeId()).isEqualTo(1));
  }

  @Test
  void anErrorNamesTheVariableOrItsFile() throws IOException {
    with(Map.of("DENGINE_CONFIG", files.resolve("missing.toml").toString()))
        .run(context -> assertThat(context).getFailure().hasStackTraceContaining("missing.toml"));
    with(Map.of("DENGINE_CONFIG", settings("").toString(), "DENGINE__CLUSTER__PRIORITY", "1000"))
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .hasStackTraceContaining("environment variable DENGINE__CLUSTER__PRIORITY"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s", "%s\n", "%1$s %1$s", "%1$s;%1$s", ",%1$s,\t%1$s"})
  @Tag("slow")
  void aClientConnectsWithTheVariablesOfTheCommandLine(String endpoints) throws IOException {
    Duration day = Duration.ofDays(1);
    CertificateAuthority ca = CertificateAuthority.create("test", day);
    Path authority = files.resolve("ca.crt");
    Path certificate = files.resolve("node.crt");
    Path key = files.resolve("node.key");
    ca.own().write(authority, files.resolve("ca.key"));
    ca.node("node", List.of("store.example"), NodeTls.PEER_NAME, day).write(certificate, key);
    NodeTls tls = NodeTls.required(TlsFiles.trusting(authority).withIdentity(certificate, key));

    try (TestServer server = new TestServer(files.resolve("server"), tls)) {
      with(Map.of(
              "DENGINE_ENDPOINTS", endpoints.formatted(server.address()),
              "DENGINE_TLS_CA", authority.toString(),
              "DENGINE_TLS_SERVER_NAME", "store.example",
              "DENGINE_CERT", certificate.toString(),
              "DENGINE_KEY", key.toString()))
          .withPropertyValues("dengine.deadline=30s")
          .run(context -> assertThat(context.getBean(Client.class).put("a", "b")).isPositive());
    }
  }

  private static Set<String> namesInTheManual() throws IOException {
    Set<String> names = new TreeSet<>();
    try (Stream<Path> pages = Files.walk(Document.repository().resolve("docs"))) {
      for (Path page : pages.filter(path -> path.toString().endsWith(".md")).toList()) {
        VARIABLE
            .matcher(Files.readString(page))
            .results()
            .map(MatchResult::group)
            .forEach(names::add);
      }
    }
    return names;
  }

  private Path settings(String more) throws IOException {
    String text = "[cluster]\ndb_root_dir = '" + files.resolve("data") + "'\n" + more;
    return Files.writeString(files.resolve("dengine.toml"), text);
  }

  static ApplicationContextRunner with(Map<String, String> variables) {
    var source = new SystemEnvironmentPropertySource("systemEnvironment", Map.copyOf(variables));
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                DEngineAutoConfiguration.class,
                ReplicaAutoConfiguration.class,
                GrpcClientAutoConfiguration.class,
                EmbeddedEngineAutoConfiguration.class))
        .withInitializer(context -> context.getEnvironment().getPropertySources().addFirst(source));
  }
}
