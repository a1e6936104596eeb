package dengine.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What follows from `cluster.member_pattern` and a host name.
final class MemberPatternTest {

  private static final String PATTERN = "app-{ordinal}.app:9081";

  @ParameterizedTest
  @CsvSource({
    "app-{ordinal}.app:9081, app-0, 1",
    "app-{ordinal}.app:9081, app-12, 13",
    "app-{ordinal}.app:9081, APP-2.app.default.svc, 3",
    "n{ordinal}-eu:9081, n4-eu, 5",
    "10.0.0.{ordinal}:9081, db2-node007, 8",
    "[fd00::{ordinal}]:9081, node-3, 4",
    "raft.app-{ordinal}.example:9081, app-1, 2"
  })
  void theIdFollowsFromTheHostName(String pattern, String host, int id) {
    ServerConfig config = on(host, pattern).build();

    assertThat(config.nodeId()).isEqualTo(id);
    assertThat(config.warnings()).isEmpty();
  }

  @Test
  void theFirstOrdinalsBootstrapAndTheOthersJoinThem() {
    ServerConfig third = on("app-2", PATTERN).build();
    ServerConfig fourth = on("app-3", PATTERN).build();

    assertThat(third.join()).isNull();
    assertThat(third.listenAddress()).hasToString("0.0.0.0:9081");
    assertThat(third.members())
        .extracting(member -> member.id() + "=" + member.address())
        .containsExactly("1=app-0.app:9081", "2=app-1.app:9081", "3=app-2.app:9081");
    assertThat(fourth.members())
        .extracting(member -> member.id() + "=" + member.address())
        .containsExactly("4=app-3.app:9081");
    assertThat(fourth.join().seeds())
        .isEqualTo(third.members().stream().map(ClusterMember::address).toList());
  }

  @Test
  void aNodeIdTakesPrecedenceOverTheHostName() {
    assertThat(on("laptop", PATTERN).set("cluster.node_id", "2").build().nodeId()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"laptop", "app-7d9f8-x2k45", "other-1", "app-01", "app-0", "app-99999999999"})
  void aHostNameThatIsNotAMembersIsRejected(String host) {
    assertThat(problems(on(host, PATTERN).set("cluster.first_ordinal", "1")))
        .singleElement()
        .asString()
        .contains("the host name \"" + host + "\" is not a member's", "app-1.app", "node_id");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "app:9081",
        "app-{ordinal}",
        "app-{ordinal}:0",
        "app:908{ordinal}",
        "app-{id}:9081",
        "app-{ordinal}.{ordinal}:9081",
        "app-{ordinal}.$(NAMESPACE).svc:9081"
      })
  void aBadPatternIsTheOnlyProblemReported(String pattern) {
    assertThat(problems(on("app-4", pattern).set("cluster.initial_size", "5")))
        .singleElement()
        .asString()
        .contains("cluster.member_pattern", pattern, "{ordinal} once in the host");
  }

  @Test
  void membersOnTheCommandLineOverrideAPatternInTheEnvironment() {
    ServerConfig drill = on("laptop", PATTERN).set("cluster.initial_cluster", "1=a:1").build();

    assertThat(drill.memberPattern()).isEmpty();
    assertThat(drill.members()).hasSize(1);
  }

  @Test
  void theHttpAddressMayHaveTheOrdinalToo() {
    String http = "127.0.0.{ordinal}:9082";

    assertThat(on("app-4", PATTERN).set("monitoring.http_address", http).build().httpAddress())
        .contains(new HostPort("127.0.0.4", 9082));
    assertThat(problems(ServerConfig.builder().set("monitoring.http_address", http)))
        .singleElement()
        .asString()
        .contains("needs cluster.member_pattern");
  }

  @ParameterizedTest
  @CsvSource({
    "cluster.initial_cluster, 1=a:1, follows from cluster.member_pattern",
    "cluster.join, a:1, follows from cluster.member_pattern",
    "cluster.initial_size, 2, 3",
    "cluster.first_ordinal, -1, 0"
  })
  void aSettingThatDoesNotFitIsTheOnlyProblemReported(String key, String value, String hint) {
    var both = on("app-4", PATTERN).set("cluster.member_pattern", PATTERN).set(key, value);

    assertThat(problems(both)).singleElement().asString().contains(key, hint);
  }

  @Test
  void anInitialSizeWithoutAPatternIsReported() {
    assertThat(ServerConfig.builder().set("cluster.initial_size", "5").build().warnings())
        .singleElement()
        .asString()
        .contains("has no effect without cluster.member_pattern");
  }

  private static ServerConfigBuilder on(String host, String pattern) {
    return ServerConfig.builder()
        .environment(Map.of("HOSTNAME", host, "DENGINE__CLUSTER__MEMBER_PATTERN", pattern));
  }

  private static List<String> problems(ServerConfigBuilder builder) {
    return catchThrowableOfType(ConfigException.class, builder::build).problems();
  }
}
