package dengine.spring;

import dengine.machine.Service;
import java.util.stream.Stream;
import org.springframework.context.annotation.ImportSelector;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;

/// Stores the HTTP sessions of a servlet application in its embedded cluster, through Spring
/// Session. Add `@Import(ClusterSessions.class)` to a configuration class. It needs the dependency
/// `spring-boot-session`, or `spring-session-core` with Spring Boot 3.5.
///
/// A request saves only the attributes that it has changed, and only if they and the session still
/// exist. A slow request therefore cannot undo a logout, or a change of another attribute.
///
/// Inject a `FindByIndexNameSessionRepository` to find and end the sessions of a user.
///
/// The sessions are in the built-in service `dengine.sessions`, which remote clients cannot call.
/// It stores only a hash of each session's id.
public final class ClusterSessions implements ImportSelector {

  private final ResourceLoader resources;

  /// Spring calls this for the import.
  ClusterSessions(ResourceLoader resources) {
    this.resources = resources;
  }

  /// The service that stores the sessions. The starter adds it to its engine, so you need it only
  /// for an `EmbeddedEngine` bean of your own.
  public static Service<?, ?> service() {
    return SessionTables.SERVICE;
  }

  /// Checks the dependencies, and returns the configuration of the sessions.
  @Override
  public String[] selectImports(AnnotationMetadata importer) {
    require("io.dengine:dengine, and Java 21 or newer", "dengine.embedded.EmbeddedEngine");
    require("a servlet web server", "jakarta.servlet.Filter");
    String session = "spring-boot-session, or spring-session-core with Spring Boot 3.5";
    require(session, "org.springframework.session.SessionRepository");
    // Without Spring Boot's part, server.servlet.session.cookie.secure would be ignored.
    require(
        session,
        "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration",
        "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration");
    return new String[] {SessionConfiguration.class.getName()};
  }

  private void require(String dependency, String... anyOfItsClasses) {
    ClassLoader loader = resources.getClassLoader();
    if (Stream.of(anyOfItsClasses).noneMatch(name -> ClassUtils.isPresent(name, loader))) {
      throw new IllegalStateException("@Import(ClusterSessions.class) needs " + dependency);
    }
  }
}
