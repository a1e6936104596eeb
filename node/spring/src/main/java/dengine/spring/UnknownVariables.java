package dengine.spring;

import dengine.api.log.SafeLogger;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/// Reports `DENGINE_` variables that the starter does not read. Spring Boot rejects an unknown
/// property in a file, but ignores an unknown variable.
///
/// One that starts with `DENGINE_EMBEDDED_` is an error, because a node without its peers would
/// start a cluster of its own. Others cause only a warning, because the application may use them.
final class UnknownVariables {

  private static final System.Logger LOG = SafeLogger.of(UnknownVariables.class.getName());

  private static final Pattern PROPERTY =
      Pattern.compile("DENGINE" + namesIn(DEngineProperties.class));

  /// Those that are no properties, and those that only control the `dengine` command.
  private static final Pattern OTHER =
      Pattern.compile(
          "DENGINE_(_.*|CONFIG|TLS_CA|TLS_SERVER_NAME|CERT|KEY|KEY_PASSWORD_FILE"
              + "|DEBUG|JAVA_HOME|OPTS|FENCING_TOKEN)");

  /// What Kubernetes sets for each Service whose name begins with `dengine`, as `NAME=value`.
  private static final Pattern SERVICE_LINK =
      Pattern.compile(
          ".*_((SERVICE_HOST|SERVICE_PORT(_.*)?|PORT_\\d+_(TCP|UDP|SCTP)(_.*)?)="
              + "|PORT=(tcp|udp|sctp)://).*");

  private UnknownVariables() {}

  static void check(Environment environment) {
    boolean hasEngine =
        ClassUtils.isPresent(
            "dengine.embedded.EmbeddedEngine", UnknownVariables.class.getClassLoader());
    for (var variable : new TreeMap<>(Variables.of(environment).all()).entrySet()) {
      // Spring Boot also accepts a variable that is spelled like its property.
      String name = variable.getKey().toUpperCase(Locale.ROOT).replaceAll("[.-]", "_");
      if (!name.startsWith("DENGINE_")
          || PROPERTY.matcher(name).matches()
          || OTHER.matcher(name).matches()
          || SERVICE_LINK.matcher(name + "=" + variable.getValue()).matches()
          || (hasEngine && SettingProperties.isVariable(name))) {
        continue;
      }
      if (hasEngine
          && name.startsWith("DENGINE_EMBEDDED_")
          && !NodeIsConfigured.isTemporary(environment)) {
        throw UnknownSettings.forVariable(variable.getKey(), variable.getValue());
      }
      LOG.log(
          System.Logger.Level.WARNING,
          "event=variable-ignored variable={0} detail=\"the starter does not read this variable; if"
              + " it is meant for the starter, use one of the names in docs/spring-boot.md\"",
          variable.getKey());
    }
  }

  /// A regular expression for what may follow the name of a property of this type.
  private static String namesIn(Class<?> type) {
    if (type.isRecord()) {
      return Stream.of(type.getRecordComponents())
          .map(component -> nameOf(component) + namesIn(component.getType()))
          .collect(Collectors.joining("|", "_(", ")"));
    }
    if (type == List.class) {
      return "(_\\d+_?)?";
    }
    return type == Map.class ? "_.+" : "";
  }

  /// Spring Boot accepts both `NODE_ID` and `NODEID`.
  private static String nameOf(RecordComponent component) {
    return component.getName().replaceAll("[A-Z]", "_?$0").toUpperCase(Locale.ROOT);
  }
}
