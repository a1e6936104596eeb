package dengine.spring;

import dengine.api.Client;
import dengine.server.config.ServerConfig;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/// The environment variables that configure a node, as they do for a server.
record NodeVariables(Variables variables) {

  private static final List<String> DIRECTORY =
      List.of("DENGINE__CLUSTER__DB_ROOT_DIR", "RAFT__CLUSTER__DB_ROOT_DIR");

  /// A configuration file, and the property or variable that names it.
  record NamedFile(String namedBy, String path) {}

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

  private Optional<NamedFile> file(String variable) {
    return variables.get(variable).map(path -> new NamedFile(variable, path));
  }

  private static boolean hasSettings(NamedFile file) {
    try {
      return ServerConfig.isConfigFile(Path.of(file.path()));
    } catch (InvalidPathException notAPath) {
      return false;
    }
  }

  /// Matches if the properties ask for an engine, or if the variables do and the application has no
  /// client. A client may share its environment with a server, whose node it must not start.
  static final class EngineIsConfigured extends SpringBootCondition {

    @Override
    public ConditionOutcome getMatchOutcome(
        ConditionContext context, AnnotatedTypeMetadata metadata) {
      ConditionOutcome byProperty =
          new PropertyHasText.Directory().getMatchOutcome(context, metadata);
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
