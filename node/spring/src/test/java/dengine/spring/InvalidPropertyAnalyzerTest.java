package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.mock.env.MockEnvironment;

class InvalidPropertyAnalyzerTest {

  @TempDir Path directory;

  @Test
  void aProblemWithTheDataDoesNotSuggestAnotherDirectory() throws IOException {
    Path data = directory.resolve("data");
    Path file =
        Files.writeString(
            directory.resolve("node.toml"), "[cluster]\ndb_root_dir = '" + data + "'\n");
    VariablesTest.with(Map.of())
        .withPropertyValues("dengine.embedded.directory=" + data)
        .run(context -> assertThat(context).hasNotFailed());
    String otherCluster = "dengine.embedded.cluster.cluster-id=2a";

    assertThat(actionFor("dengine.embedded.directory=" + data, otherCluster))
        .startsWith("Fix the problem above")
        .endsWith("dengine.embedded.cluster.cluster-id.");
    assertThat(actionFor("dengine.embedded.config-file=" + file, otherCluster))
        .startsWith("Fix the problem above");
    assertThat(actionFor("dengine.embedded.directory=" + data, "dengine.embedded.members=none"))
        .startsWith("Correct the property");
  }

  private static String actionFor(String... properties) {
    var environment = new MockEnvironment();
    for (String property : properties) {
      String[] parts = property.split("=", 2);
      environment.setProperty(parts[0], parts[1]);
    }
    ConfigurationPropertySources.attach(environment);
    var failure = new AtomicReference<Throwable>();
    VariablesTest.with(Map.of())
        .withPropertyValues(properties)
        .run(context -> failure.set(context.getStartupFailure()));
    return new InvalidPropertyAnalyzer(environment).analyze(failure.get()).getAction();
  }
}
