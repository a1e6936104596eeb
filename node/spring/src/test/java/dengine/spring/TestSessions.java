package dengine.spring;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.embedded.EngineConfig;
import dengine.machine.Service;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.springframework.session.UuidSessionIdGenerator;

/// The sessions of one instance, without an application context.
record TestSessions(SessionIndex index, ClusterSessionRepository repository) {

  static final Duration TIMEOUT = Duration.ofHours(10);

  static EngineConfig config(Path data) {
    return EngineConfig.of(data).withDeadline(Duration.ofSeconds(60));
  }

  static EmbeddedEngine start(Path data, Service<SessionTables, Void> service) {
    EmbeddedEngine engine = EmbeddedEngine.builder(config(data)).service(service).start();
    engine.waitReady(Duration.ofSeconds(50));
    return engine;
  }

  /// @param offset of the instance's clock from the cluster's
  static TestSessions of(
      EmbeddedService<SessionTables, Void> service, Duration offset, List<String> packages) {
    var codec = new AttributeCodec(TestSessions.class.getClassLoader(), packages);
    var index = new SessionIndex(service, codec);
    var ids = UuidSessionIdGenerator.getInstance();
    Clock clock = Clock.offset(Clock.systemUTC(), offset);
    return new TestSessions(
        index, new ClusterSessionRepository(service, index, codec, ids, TIMEOUT, clock));
  }
}
