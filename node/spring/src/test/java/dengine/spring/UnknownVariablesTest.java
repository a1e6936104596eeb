package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnknownVariablesTest {

  @Test
  void onlyVariablesThatNothingReadsCauseAWarning() {
    List<String> unknown =
        List.of("DENGINE_CLIENT_CONFIG", "DENGINE_CLUSTER_NODE_ID", "DENGINE_ENDPOINT");
    Map<String, String> variables = new HashMap<>(VariablesTest.SERVICE_LINKS);
    unknown.forEach(name -> variables.put(name, "1"));
    List.of(
            "DENGINE_EMBEDDED_NODE_ID",
            "DENGINE_EMBEDDED_NODEID",
            "DENGINE_EMBEDDED_MEMBERS_0",
            "DENGINE_EMBEDDED_LIMITS_MAX_TXN_OPS",
            "DENGINE_EMBEDDED_SERVICE_HOST",
            "DENGINE_NODES_PORT_9081_TCP_PROTO",
            "DENGINE_DISCOVERY_METADATA_ZONE",
            "DENGINE_LEADERONLY_TIMETOLIVE",
            "DENGINE_TLS_KEY_PASSWORD_FILE",
            "DENGINE_TLS_CA",
            "DENGINE_OPTS",
            "DENGINE__CLUSTER__NODE_ID")
        .forEach(name -> variables.put(name, "1"));

    List<String> ignored =
        IgnoredVariables.loggedBy(
            UnknownVariables.class,
            () -> VariablesTest.with(variables).run(context -> assertThat(context).hasNotFailed()));

    assertThat(ignored).isEqualTo(unknown);
  }

  @Test
  void theLinksOfKubernetesServicesDoNotStopANode(@TempDir Path data) {
    Map<String, String> variables = new HashMap<>();
    for (String service : List.of("EMBEDDED", "EMBEDDED_CLUSTER", "EMBEDDED_BACKUP_2")) {
      VariablesTest.SERVICE_LINKS.forEach(
          (name, value) -> variables.put(name.replace("DENGINE", "DENGINE_" + service), value));
    }

    VariablesTest.with(variables)
        .withPropertyValues("dengine.embedded.directory=" + data)
        .run(context -> assertThat(context).hasNotFailed());
  }

  @Test
  void aTemporaryNodeOnlyWarnsAboutAnUnknownVariable() {
    var application =
        VariablesTest.with(Map.of("DENGINE_EMBEDDED_MEMBER", "1"))
            .withPropertyValues("dengine.embedded.temporary=true");

    List<String> ignored =
        IgnoredVariables.loggedBy(
            UnknownVariables.class,
            () -> application.run(context -> assertThat(context).hasNotFailed()));

    assertThat(ignored).containsExactly("DENGINE_EMBEDDED_MEMBER");
  }
}
