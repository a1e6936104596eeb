package dengine.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import dengine.api.Client;
import dengine.api.log.SafeLogger;
import dengine.server.config.ServerConfig;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/// The environment variables that configure a node, as they do for a server.
record NodeVariables(Variables variables) {

  static final NodeVariables NONE = new NodeVariables(new Variables(Map.of()));

  private static final System.Logger LOG = SafeLogger.of(NodeSettings.class.getName());

  private static final Pattern NODE_SETTING =
      Pattern.compile("\\b(db_root_dir|initial_cluster|member_pattern)[ \\t]*=");

  private static final List<String> DIRECTORY =
      List.of("DENGINE__CLUSTER__DB_ROOT_DIR", "RAFT__CLUSTER__DB_ROOT_DIR");

  /// A configuration file, and the property or variable that names it.
  record NamedFile(String namedBy, String path) {}

  /// Those that the properties leave in effect.
  static NodeVariables of(DEngineProperties.Embedded embedded, Environment environment) {
    if (embedded.temporary()) {
      return NONE;
    }
    Map<String, String> all = new HashMap<>(Variables.of(environment).all());
    if (embedded.configFile() != null) {
      all.keySet().removeAll(List.of("DENGINE_CONFIG", "CONFIG_PATH"));
    }
    return new NodeVariables(new Variables(all));
  }

  /// The names of those that set something, sorted.
  List<String> names() {
    return Stream.concat(file().map(NamedFile::namedBy).stream(), settings(true).keySet().stream())
        .sorted()
        .toList();
  }

  /// The property that has the same effect as one of the [#names].
  static String propertyFor(String variable) {
    int section = variable.indexOf("__");
    String key = section < 0 ? "config_file" : variable.substring(section + 2).replace("__", ".");
    return SettingProperties.property(key.toLowerCase(Locale.ROOT));
  }

  /// Other software uses `CONFIG_PATH` too, so it counts only if its file has a node's settings.
  Optional<NamedFile> file() {
    return file("DENGINE_CONFIG").or(() -> file("CONFIG_PATH").filter(NodeVariables::hasSettings));
  }

  /// Whether the variables are enough to start a node.
  boolean describeNode() {
    return file().isPresent() || directory().isPresent();
  }

  /// The variable that sets the data directory.
  Optional<String> directory() {
    return DIRECTORY.stream().filter(variables.all()::containsKey).findFirst();
  }

  /// The variables that set one setting each. A server also rejects similar names with single
  /// underscores, but an application may use those in its placeholders.
  Map<String, String> settings(boolean withDirectory) {
    Map<String, String> settings = new HashMap<>(variables.all());
    settings.keySet().removeIf(name -> !name.startsWith("DENGINE__") && !name.startsWith("RAFT__"));
    if (!withDirectory) {
      DIRECTORY.forEach(settings::remove);
    }
    return settings;
  }

  /// Lets a variable override the data directory of the file in `config-file`. A node that already
  /// has data where the file says keeps using it, because it would otherwise start empty.
  void addDirectoryUnlessUsed(Path fromFile, Map<String, String> settings) {
    if (Files.notExists(fromFile.resolve("IDENTITY"))) {
      settings.putAll(settings(true));
    } else if (directory().isPresent()) {
      requireNoOtherData(fromFile, directory().get());
      LOG.log(
          System.Logger.Level.WARNING,
          "event=variable-ignored variable={0} detail=\"the node already has data in {1}; to use"
              + " another directory, stop the node and move the data there\"",
          directory().get(),
          fromFile);
    }
  }

  private void requireNoOtherData(Path fromFile, String variable) {
    String named = variables.get(variable).orElse("");
    File other = new File(named.strip(), "IDENTITY");
    try {
      if (other.exists() && !Files.isSameFile(other.toPath(), fromFile.resolve("IDENTITY"))) {
        throw DEngineProperties.invalid(
            variable,
            named,
            "a node has data there and in " + fromFile + "; move the outdated directory aside");
      }
    } catch (IOException unreadable) {
      throw DEngineProperties.invalid(variable, named, "cannot read " + unreadable.getMessage());
    }
  }

  /// Warns if `CONFIG_PATH` looks like a node's file that was not mounted.
  void warnAboutIgnoredFile() {
    Optional<NamedFile> ignored = file("CONFIG_PATH").filter(named -> file().isEmpty());
    if (ignored.isPresent() && ignored.get().path().endsWith(".toml")) {
      LOG.log(
          System.Logger.Level.WARNING,
          "event=variable-ignored variable=CONFIG_PATH detail=\"{0} is missing or has none of the"
              + " settings of a node; if it is meant for the node, use DENGINE_CONFIG\"",
          ignored.get().path());
    }
  }

  private Optional<NamedFile> file(String variable) {
    return variables.get(variable).map(path -> new NamedFile(variable, path));
  }

  /// A node's file with a syntax error counts too, so that the error is reported.
  private static boolean hasSettings(NamedFile file) {
    try {
      Path path = Path.of(file.path());
      return ServerConfig.isConfigFile(path) || mentionsNodeSetting(path);
    } catch (InvalidPathException | IOException notAFile) {
      return false;
    }
  }

  private static boolean mentionsNodeSetting(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return false;
    }
    try (InputStream in = Files.newInputStream(file)) {
      return NODE_SETTING.matcher(new String(in.readNBytes(1 << 20), UTF_8)).find();
    }
  }

  /// Matches if the properties ask for an engine, or if the variables do and the application has no
  /// client. A client may share its environment with a server, whose node it must not start.
  static final class EngineIsConfigured extends SpringBootCondition {

    @Override
    public ConditionOutcome getMatchOutcome(
        ConditionContext context, AnnotatedTypeMetadata metadata) {
      ConditionOutcome byProperty = new NodeIsConfigured().getMatchOutcome(context, metadata);
      boolean byVariable =
          !byProperty.isMatch()
              && !hasClient(context)
              && new NodeVariables(Variables.of(context.getEnvironment())).describeNode();
      return byVariable ? ConditionOutcome.match("A variable configures a node") : byProperty;
    }

    private static boolean hasClient(ConditionContext context) {
      ListableBeanFactory beans = context.getBeanFactory();
      return beans != null
          && BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, Client.class, true, false)
                  .length
              > 0;
    }
  }
}
