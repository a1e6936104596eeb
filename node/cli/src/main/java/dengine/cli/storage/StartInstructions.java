package dengine.cli.storage;

import dengine.cli.context.CommandContext;
import dengine.cli.context.InputFiles;
import dengine.server.config.ConfigException;
import dengine.server.config.HostPort;
import dengine.server.config.Origin;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import dengine.storage.NewDirectory.Founding;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Tells the user how to start a server on a new data directory without losing the rest of its
/// configuration, such as TLS.
final class StartInstructions {
  static final String CONFIG_HELP =
      "The node's configuration file, for the start command that is printed. Default:"
          + " $DENGINE_CONFIG or $CONFIG_PATH, if one is set.";

  private static final String LISTEN = "cluster.listen_address";

  private final CommandContext context;
  private boolean hasFile;
  private final List<String> arguments = new ArrayList<>(List.of("server"));
  private final Map<String, String> required = new LinkedHashMap<>();

  /// Reads the configuration. Call this first, so that an invalid file leaves the disk unchanged.
  ///
  /// @param settings additional settings, each as `name=value`
  StartInstructions(
      CommandContext context,
      @Nullable Path config,
      Path directory,
      Founding founding,
      List<String> settings) {
    this.context = context;
    int nodeId = founding.owner().nodeId();
    require("--dir", "cluster.db_root_dir", directory.toString());
    required.put("cluster.db_root_dir", directory.toAbsolutePath().toString()); // for a service
    require("--node-id", "cluster.node_id", Integer.toString(nodeId));
    require("--initial-cluster", "cluster.initial_cluster", LogCommand.text(founding.members()));
    require("--set", "cluster.cluster_id", Long.toHexString(founding.owner().clusterId()));
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      require("--set", parts[0], parts[1]);
    }
    String address = founding.members().member(nodeId).address();
    Optional<Path> file =
        Optional.ofNullable(config)
            .map(InputFiles.of(context)::expand)
            .or(() -> fileNamedIn(context.environment()));
    boolean listens = false;
    try {
      if (file.isPresent()) {
        listens = listensAt(file.get(), HostPort.parse(address));
        arguments.addAll(1, List.of("--config", file.get().toString()));
        hasFile = true;
      }
    } catch (ConfigException e) {
      if (config != null) {
        throw e;
      }
      context.report(
          "warning: ignoring the configuration file set in the environment: " + e.getMessage());
    }
    if (!listens) {
      require("--listen", LISTEN, address);
    }
  }

  /// Reports what the configuration needs, and returns a command line that the user can paste into
  /// a shell in the same working directory.
  String report() {
    if (!hasFile) {
      context.report(
          "warning: start_with has no configuration file, so it does not enable TLS; if the node"
              + " has one, add --config FILE");
    }
    context.report(
        "if a service such as systemd starts the node, its user must own the new directory, and"
            + " its configuration must match: "
            + required.entrySet().stream().map(Object::toString).collect(Collectors.joining(" ")));
    return context.commandLine(arguments);
  }

  private void require(String option, String key, String value) {
    required.put(key, value);
    arguments.addAll(List.of(option, option.equals("--set") ? key + "=" + value : value));
  }

  private boolean listensAt(Path file, HostPort member) {
    ServerConfigBuilder builder =
        ServerConfig.builder()
            .file(InputFiles.of(context).seekable(file))
            .environment(context.environment());
    required.forEach(builder::set);
    ServerConfig config = builder.build();
    HostPort listen = config.listenAddress();
    if (listen.port() == member.port()
        && List.of("0.0.0.0", "::", member.host()).contains(listen.host())) {
      return true;
    }
    // A trial restore on loopback must not serve at the production address.
    if (member.host().matches("localhost|::1|127\\..*")
        || config.effective().stream()
            .anyMatch(it -> it.key().equals(LISTEN) && it.origin() instanceof Origin.BuiltIn)) {
      return false;
    }
    context.report(
        ("warning: the node will listen on %s; add --listen unless %s is routed to that"
                + " address")
            .formatted(listen, member));
    return true;
  }

  private static Optional<Path> fileNamedIn(Map<String, String> environment) {
    return Stream.of("DENGINE_CONFIG", "CONFIG_PATH")
        .map(name -> environment.getOrDefault(name, ""))
        .filter(path -> !path.isBlank())
        .findFirst()
        .map(Path::of);
  }
}
