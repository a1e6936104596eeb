package dengine.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.cli.context.CommandContext;
import dengine.server.config.ClusterMember;
import dengine.server.config.HostPort;
import dengine.server.config.ServerConfig;
import dengine.tls.TlsMode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/// The image, `compose.yaml` and `kubernetes.yaml` in `deploy/` fit the program and each other:
/// their commands and variables are accepted and make the nodes that they shall make.
final class ContainersTest {

  private static final Path DEPLOY = Path.of("../../deploy");

  /// Where the image has the files of `deploy/`.
  private static final String SECRET_MOUNT = "/etc/dengine/tls";
  private static final String BACKUPS = "/var/backups/dengine";
  private static final String IN_IMAGE = "/opt/dengine/deploy/";

  private final Map<String, String> image = instructions();

  @Test
  void theImageStartsANodeWithItsDataOnTheVolumeAndThePortsThatItTells() {
    ServerConfig node = configuration(List.of("server"), Map.of());

    assertThat(image)
        .containsEntry("ENTRYPOINT", "[\"/opt/dengine/bin/dengine\"]")
        .containsEntry("CMD", "[\"server\"]")
        .containsEntry("ENV", "DENGINE_CONFIG=/etc/dengine/dengine.toml");
    assertThat(image.get("RUN"))
        .contains(IN_IMAGE + "container.toml /etc/dengine/dengine.toml")
        .endsWith("-o dengine -g dengine " + image.get("VOLUME") + " " + BACKUPS)
        .contains("dengine:x:" + image.get("USER") + "::" + image.get("VOLUME") + ":");
    assertThat(node.dataDir().getParent()).hasToString(image.get("VOLUME"));
    assertThat(image.get("EXPOSE").split(" ")).containsExactly(ports(node));
    assertProbe(image.get("HEALTHCHECK").replaceAll(".* CMD |[\\[\\]\",]", "").split(" "));
  }

  @Test
  void theUnitWaitsForTheDirectoriesOfTheSampleConfigurationAndMayWriteBackups() {
    ServerConfig node = ServerConfig.builder().file(DEPLOY.resolve("dengine.toml")).build();
    Path backups = node.backupDirectory().orElseThrow();

    assertThat(read("dengine.service").lines())
        .contains(
            "RequiresMountsFor=" + node.dataDir().getParent() + " " + backups,
            "ReadWritePaths=-" + backups);
  }

  @Test
  void composeStartsThreeNodesThatFindEachOther() {
    Map<String, Object> file = documents("compose.yaml").getFirst();
    Map<String, Object> services = map(file, "services");
    Set<String> volumes = new TreeSet<>();
    List<String> published = new ArrayList<>();
    List<Integer> ids = new ArrayList<>();

    services.forEach(
        (name, value) -> {
          Map<String, Object> service = map(value);
          ServerConfig node =
              configuration(List.of("server"), strings(map(service, "environment")));
          ids.add(node.nodeId());
          assertThat(addressOf(node.nodeId(), node)).hasToString(name + ":" + ports(node)[0]);
          assertThat(node.members()).extracting(ClusterMember::id).containsExactly(1, 2, 3);
          String[] volume = list(service, "volumes").getFirst().toString().split(":", 2);
          volumes.add(volume[0]);
          assertThat(node.backupDirectory()).hasValue(Path.of(BACKUPS));
          assertThat(list(service, "volumes")).contains("backups:" + BACKUPS);
          assertThat(list(service, "volumes").getLast())
              .as("space for a piped backup")
              .isEqualTo("/tmp");
          assertThat(volume[1]).isEqualTo(image.get("VOLUME"));
          List<String[]> ports =
              list(service, "ports").stream().map(port -> port.toString().split(":")).toList();
          assertThat(ports).extracting(port -> port[2]).containsExactly(ports(node));
          ports.forEach(port -> published.add(port[1]));
          List<Object> check = list(map(service, "healthcheck"), "test");
          assertThat(check.getFirst()).isEqualTo("CMD");
          assertProbe(check.stream().skip(1).map(Object::toString).toArray(String[]::new));
        });

    assertThat(ids).containsExactly(1, 2, 3);
    volumes.add("backups");
    assertThat(volumes).hasSize(4).isEqualTo(map(file, "volumes").keySet());
    assertThat(published).doesNotHaveDuplicates();
  }

  @Test
  void theFirstThreePodsFoundAClusterAndAllOthersJoinIt(@TempDir Path secret) throws IOException {
    for (String file : List.of("ca.crt", "dengine.crt", "dengine.key")) {
      Files.createFile(secret.resolve(file));
    }
    assertThat(container()).doesNotContainKeys("command", "args");
    // The id of existing clusters is derived from these addresses.
    List<String> initialMembers =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id -> "dengine-" + id + ".dengine-nodes.here.svc:9081")
            .toList();

    for (int id = 1; id <= 5; id++) {
      Map<String, String> variables = variablesOfPod(id);
      variables.replaceAll((_, value) -> value.replace(SECRET_MOUNT, secret.toString()));
      ServerConfig node = configuration(List.of("server"), variables);

      assertThat(node.tls().mode()).isEqualTo(TlsMode.REQUIRE);
      assertThat(node.backupDirectory()).hasValue(Path.of(BACKUPS));
      assertThat(node.nodeId()).isEqualTo(id);
      assertThat(addressOf(id, node)).hasToString("dengine-" + id + ".dengine-nodes.here.svc:9081");
      if (id <= 3) {
        assertThat(node.members())
            .extracting(member -> member.address().toString())
            .isEqualTo(initialMembers);
        assertThat(node.join()).isNull();
      } else {
        assertThat(node.members()).hasSize(1);
        assertThat(node.join().seeds())
            .extracting(HostPort::toString)
            .hasSize(id - 1)
            .containsAll(initialMembers);
      }
    }
  }

  @Test
  void thePartsInKubernetesFindEachOther() {
    Map<String, Object> set = map(kubernetes("StatefulSet", "dengine"), "spec");
    Map<String, Object> pod = map(map(set, "template"), "spec");
    Map<String, Object> container = container();
    Object labels = map(map(map(set, "template"), "metadata"), "labels");
    Map<String, Object> nodes = map(kubernetes("Service", "dengine-nodes"), "spec");
    Map<String, Object> clients = map(kubernetes("Service", "dengine"), "spec");
    Map<String, Object> budget = map(kubernetes("PodDisruptionBudget", "dengine"), "spec");

    assertThat(Stream.of(set, budget).map(spec -> map(spec, "selector").get("matchLabels")))
        .containsOnly(labels);
    assertThat(Stream.of(nodes, clients).map(spec -> spec.get("selector"))).containsOnly(labels);
    assertThat(find(pod.get("affinity"), "matchLabels")).containsExactly(labels);
    assertThat(find(pod.get("topologySpreadConstraints"), "matchLabels")).containsExactly(labels);
    assertThat(set)
        .containsEntry("serviceName", "dengine-nodes")
        .containsEntry("podManagementPolicy", "Parallel")
        .containsEntry("ordinals", Map.of("start", 1));
    assertThat(nodes)
        .containsEntry("clusterIP", "None")
        .containsEntry("publishNotReadyAddresses", true);

    Map<Object, Object> ports =
        list(container, "ports").stream()
            .map(ContainersTest::map)
            .collect(Collectors.toMap(port -> port.get("name"), port -> port.get("containerPort")));
    ServerConfig node = configuration(List.of("server"), Map.of());
    assertThat(ports.values()).extracting(Object::toString).containsExactlyInAnyOrder(ports(node));
    assertThat(Stream.of(nodes, clients).flatMap(spec -> list(spec, "ports").stream()))
        .extracting(ContainersTest::map)
        .allSatisfy(
            port -> assertThat(ports).containsEntry(port.get("targetPort"), port.get("port")));
    assertThat(find(container, "httpGet"))
        .hasSize(3)
        .extracting(ContainersTest::map)
        .allSatisfy(
            probe -> {
              assertThat(probe).containsEntry("port", "http");
              assertServed(probe.get("path").toString());
            });
  }

  @Test
  void aPodHasTheVolumesAndTheUserOfTheImage() {
    Map<String, Object> set = map(kubernetes("StatefulSet", "dengine"), "spec");
    Map<String, Object> pod = map(map(set, "template"), "spec");
    Map<Object, Object> mounts =
        list(container(), "volumeMounts").stream()
            .map(ContainersTest::map)
            .collect(Collectors.toMap(mount -> mount.get("mountPath"), mount -> mount.get("name")));

    assertThat(mounts)
        .isEqualTo(
            Map.of(
                image.get("VOLUME"),
                map(map(list(set, "volumeClaimTemplates").getFirst()), "metadata").get("name"),
                BACKUPS,
                map(map(list(set, "volumeClaimTemplates").getLast()), "metadata").get("name"),
                SECRET_MOUNT,
                map(list(pod, "volumes").getFirst()).get("name"),
                "/tmp",
                map(list(pod, "volumes").getLast()).get("name")));
    assertThat(map(list(pod, "volumes").getFirst())).containsKey("secret");
    assertThat(map(map(list(pod, "volumes").getLast()), "emptyDir"))
        .as("a piped backup must not evict the pod")
        .isEmpty();
    Map<String, Object> security = map(pod, "securityContext");
    assertThat(security.get("runAsUser") + ":" + security.get("runAsGroup"))
        .isEqualTo(image.get("USER"));
    assertThat(security).containsEntry("fsGroup", security.get("runAsGroup"));
  }

  /// The configuration with which a command line starts a node in the image.
  private static ServerConfig configuration(List<String> command, Map<String, String> variables) {
    CommandContext context =
        new CommandContext(
            InputStream.nullInputStream(), System.out, System.err, variables, new Shell());
    Map<String, String> environment = new HashMap<>(variables);
    environment.put("DENGINE_CONFIG", DEPLOY.resolve("container.toml").toString());

    ServerCommand server =
        Cli.parser(context, Root.COMMANDS)
            .parseArgs(command.toArray(String[]::new))
            .subcommand()
            .commandSpec()
            .commandLine()
            .getCommand();
    ServerConfig config = server.options.load(environment);

    assertThat(config.warnings()).isEmpty();
    return config;
  }

  /// The ports of a node for clients and for HTTP.
  private static String[] ports(ServerConfig node) {
    return Stream.of(node.listenAddress(), node.httpAddress().orElseThrow())
        .map(address -> String.valueOf(address.port()))
        .toArray(String[]::new);
  }

  private static HostPort addressOf(int id, ServerConfig node) {
    return node.members().stream()
        .filter(member -> member.id() == id)
        .findFirst()
        .orElseThrow()
        .address();
  }

  private static void assertProbe(String... command) {
    assertThat(command).hasSize(2);
    assertThat(command[0]).startsWith(IN_IMAGE);
    assertThat(DEPLOY.resolve(command[0].substring(IN_IMAGE.length()))).isExecutable();
    assertServed(command[1]);
  }

  /// The manual has a table of the paths that a server serves.
  private static void assertServed(String path) {
    assertThat(Path.of("../../docs/monitoring.md")).content().contains("| `" + path + "` |");
  }

  /// Kubernetes sets `HOSTNAME`, and replaces `$(NAME)` with a variable that is defined earlier.
  private static Map<String, String> variablesOfPod(int id) {
    Map<String, String> fields = Map.of("metadata.namespace", "here");
    Map<String, String> variables = new HashMap<>();
    for (Object entry : list(container(), "env")) {
      Map<String, Object> variable = map(entry);
      String value =
          variable.containsKey("value")
              ? (String) variable.get("value")
              : fields.get(find(variable, "fieldPath").getFirst().toString());
      for (Map.Entry<String, String> earlier : variables.entrySet()) {
        value = value.replace("$(" + earlier.getKey() + ")", earlier.getValue());
      }
      variables.put(variable.get("name").toString(), value);
    }
    variables.put("HOSTNAME", "dengine-" + id);
    return variables;
  }

  private static Map<String, Object> container() {
    Map<String, Object> set = map(kubernetes("StatefulSet", "dengine"), "spec");
    return map(list(map(map(set, "template"), "spec"), "containers").getFirst());
  }

  private static Map<String, Object> kubernetes(String kind, String name) {
    return documents("kubernetes.yaml").stream()
        .filter(part -> part.get("kind").equals(kind))
        .filter(part -> map(part, "metadata").get("name").equals(name))
        .findFirst()
        .orElseThrow();
  }

  /// The instructions of the Dockerfile, each of which it has once.
  private static Map<String, String> instructions() {
    return read("Dockerfile")
        .replaceAll("(?m)^#.*\n", "")
        .replaceAll("\\\\\n *", "")
        .lines()
        .filter(line -> !line.isBlank())
        .map(line -> line.split(" ", 2))
        .collect(Collectors.toMap(words -> words[0], words -> words[1]));
  }

  private static List<Map<String, Object>> documents(String file) {
    LoaderOptions options = new LoaderOptions();
    options.setAllowDuplicateKeys(false);
    Iterable<Object> all = new Yaml(new SafeConstructor(options)).loadAll(read(file));
    return StreamSupport.stream(all.spliterator(), false).map(ContainersTest::map).toList();
  }

  private static String read(String file) {
    try {
      return Files.readString(DEPLOY.resolve(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// The values of a key, however deep they are.
  private static List<Object> find(Object where, String key) {
    return switch (where) {
      case Map<?, ?> map ->
          map.entrySet().stream()
              .flatMap(
                  entry ->
                      entry.getKey().equals(key)
                          ? Stream.of((Object) entry.getValue())
                          : find(entry.getValue(), key).stream())
              .toList();
      case List<?> list -> list.stream().flatMap(each -> find(each, key).stream()).toList();
      default -> List.of();
    };
  }

  private static Map<String, String> strings(Map<String, Object> map) {
    return map.entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, entry -> entry.getValue().toString()));
  }

  private static Map<String, Object> map(Map<String, Object> parent, String key) {
    return map(parent.get(key));
  }

  @SuppressWarnings("unchecked") // what a file of ours has, or the cast says so
  private static Map<String, Object> map(Object value) {
    return (Map<String, Object>) value;
  }

  @SuppressWarnings("unchecked") // likewise
  private static List<Object> list(Map<String, Object> parent, String key) {
    return (List<Object>) parent.get(key);
  }
}
