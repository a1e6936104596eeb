package dengine.cli.storage;

import dengine.cli.context.CommandContext;
import dengine.cli.context.InputFiles;
import dengine.server.config.ConfigException;
import dengine.server.config.HostPort;
import dengine.server.config.Origin;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import dengine.server.config.check.DirectoryMarker;
import dengine.server.config.check.PathMistakes;
import dengine.storage.NewDirectory.Founding;
import java.io.IOException;
import java.io.UncheckedIOException;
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

  private static final String NODE_ID = "cluster.node_id";
  private static final String DATA = "cluster.db_root_dir";
  private static final String LISTEN = "cluster.listen_address";

  private final CommandContext context;
  private boolean hasFile;
  private final Path directory;

  /// The configuration, if it describes a node with another data directory or address.
  private @Nullable ServerConfig otherNode;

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
    this.directory = directory.toAbsolutePath().normalize();
    int nodeId = founding.owner().nodeId();
    require("--dir", DATA, directory.toString());
    required.put(DATA, directory.toAbsolutePath().toString()); // for a service
    require("--node-id", NODE_ID, Integer.toString(nodeId));
    String address = founding.members().member(nodeId).address();
    Optional<Path> file = fileOf(context, config);
    boolean followsSettings = address.isEmpty() || isConfiguredMember(file, nodeId, address);
    if (followsSettings) {
      required.remove(NODE_ID); // the members may share one configuration
    } else {
      require("--initial-cluster", "cluster.initial_cluster", LogCommand.text(founding.members()));
      require("--set", "cluster.cluster_id", Long.toHexString(founding.owner().clusterId()));
    }
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      require("--set", parts[0], parts[1]);
    }
    boolean listens = followsSettings;
    try {
      ServerConfig configured = load(file, nodeId);
      HostPort member = address.isEmpty() ? addressIn(configured) : HostPort.parse(address);
      otherNode =
          address.isEmpty()
                  || replaces(configured, member)
                  || isConfiguredAddress(file, nodeId, member)
              ? null
              : configured;
      if (file.isPresent()) {
        listens = followsSettings || listensAt(configured, member);
        arguments.addAll(1, List.of("--config", file.get().toString()));
        hasFile = true;
      }
    } catch (ConfigException e) {
      if (config != null) {
        throw e;
      }
      context.report(
          "warning: ignoring the configuration set in the environment: " + e.getMessage());
    }
    if (!listens) {
      require("--listen", LISTEN, address);
    }
  }

  /// Keeps a trial away from the backups of the node whose configuration it borrows. Its backups
  /// are redirected instead of turned off, in case the new cluster is not a trial after all.
  StartInstructions withSeparateBackups() {
    if (otherNode != null && otherNode.backupDirectory().isPresent()) {
      Path own = directory.resolve("backups");
      try {
        DirectoryMarker.TEMPORARY.addTo(directory); // or backups inside it would be rejected
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      require("--set", "backup.directory", own.toString());
      context.report(
          ("warning: this looks like a drill, because the directory or address differs from the"
                  + " configuration; start_with sets backup.directory to %s instead of %s. Remove"
                  + " that option if the new cluster is for production")
              .formatted(own, otherNode.backupDirectory().get()));
    }
    if (otherNode != null && otherNode.auditFile().isPresent()) {
      context.report(
          "warning: the new node appends to "
              + otherNode.auditFile().get()
              + "; for a drill, add --set security.audit_file=FILE");
    }
    return this;
  }

  /// Reports what the configuration needs, and returns a command line that the user can paste into
  /// a shell in the same working directory.
  String report() {
    if (!hasFile) {
      context.report(
          "warning: start_with has no configuration file, so it starts a cluster of one node"
              + " without TLS; if the node has a file, add --config FILE");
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

  /// The configuration with the new cluster's members, but with its own data directory.
  private ServerConfig load(Optional<Path> file, int nodeId) {
    ServerConfigBuilder builder = builder(file).set(NODE_ID, Integer.toString(nodeId));
    Map<String, String> overrides = new LinkedHashMap<>(required);
    overrides.remove(DATA);
    overrides.forEach(builder::set);
    return builder.build();
  }

  private static Optional<Path> fileOf(CommandContext context, @Nullable Path config) {
    return Optional.ofNullable(config)
        .map(InputFiles.of(context)::expand)
        .or(() -> fileNamedIn(context.environment()));
  }

  private ServerConfigBuilder builder(Optional<Path> file) {
    return builder(context, file);
  }

  private static ServerConfigBuilder builder(CommandContext context, Optional<Path> file) {
    ServerConfigBuilder builder = ServerConfig.builder().environment(context.environment());
    file.map(InputFiles.of(context)::seekable).ifPresent(builder::file);
    return builder;
  }

  /// The node id in the configuration; 1 if it has none, or cannot be read here.
  static int configuredId(CommandContext context, @Nullable Path config) {
    try {
      return builder(context, fileOf(context, config)).build().nodeId();
    } catch (ConfigException reportedLater) {
      return 1;
    }
  }

  private static HostPort addressIn(ServerConfig config) {
    return config.members().stream()
        .filter(member -> member.id() == config.nodeId())
        .findFirst()
        .orElseThrow()
        .address();
  }

  /// Whether the configuration makes the node one of several members, with this address.
  private boolean isConfiguredMember(Optional<Path> file, int nodeId, String address) {
    try {
      ServerConfig config = builder(file).set(NODE_ID, Integer.toString(nodeId)).build();
      return config.initialMembers().size() > 1 && addressIn(config).toString().equals(address);
    } catch (ConfigException reportedLater) {
      return false;
    }
  }

  /// A node at a production address cannot run alongside production, so it is not a drill.
  private boolean isConfiguredAddress(Optional<Path> file, int nodeId, HostPort address) {
    try {
      return !isLoopback(address)
          && builder(file).set(NODE_ID, Integer.toString(nodeId)).build().members().stream()
              .anyMatch(member -> member.address().equals(address));
    } catch (ConfigException notAMember) {
      return false;
    }
  }

  private boolean replaces(ServerConfig config, HostPort member) {
    return PathMistakes.resolved(config.dataDir()).equals(PathMistakes.resolved(directory))
        && (!isLoopback(member) || config.listenAddress().equals(member));
  }

  private static boolean isLoopback(HostPort address) {
    return address.host().matches("localhost|::1|127\\..*");
  }

  private boolean listensAt(ServerConfig config, HostPort member) {
    HostPort listen = config.listenAddress();
    if (listen.port() == member.port()
        && List.of("0.0.0.0", "::", member.host()).contains(listen.host())) {
      return true;
    }
    // A trial restore on loopback must not serve at the production address.
    if (isLoopback(member)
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
