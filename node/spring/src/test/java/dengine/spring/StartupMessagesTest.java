package dengine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.fixtures.TestPorts;
import dengine.machine.Cell;
import dengine.machine.Service;
import dengine.server.config.check.DirectoryMarker;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.core.io.support.SpringFactoriesLoader;

/// The description and the action that Spring Boot prints when an embedded node cannot start.
class StartupMessagesTest {

  record Open() implements Command<Long> {}

  record Account(long amount) {}

  record Bank(Cell<Account> account) {}

  record RenamedAccount(long balance) {}

  record RenamedBank(Cell<RenamedAccount> account) {}

  static class FirstRelease {
    @Bean
    Service<Bank, Void> bank() {
      return Service.transactional("bank", Bank.class)
          .command(
              Open.class,
              (bank, open, context) -> bank.account.update(new Account(1), same -> same).amount);
    }
  }

  static class SecondRelease {
    @Bean
    Service<RenamedBank, Void> bank() {
      return Service.transactional("bank", RenamedBank.class);
    }
  }

  record Teller(EmbeddedService<Bank, Void> bank) {}

  @TempDir Path data;

  @Test
  void anUndeclaredRenameIsNotBlamedOnTheDirectory() {
    application()
        .withUserConfiguration(FirstRelease.class)
        .withBean(Teller.class)
        .run(context -> context.getBean(Teller.class).bank.submit(new Open()));

    FailureAnalysis report = report(application().withUserConfiguration(SecondRelease.class));

    assertThat(report.getDescription()).contains("amount").doesNotContain("dengine.embedded");
    assertThat(report.getAction()).isEqualTo("Fix the problem above.");
  }

  @Test
  void anIoErrorInTheDataIsNotBlamedOnTheMembers() throws IOException {
    ApplicationContextRunner application =
        application("dengine.embedded.members=1=" + TestPorts.address());
    application.run(context -> assertThat(context).hasNotFailed());
    Files.createDirectories(DirectoryMarker.NEW_CLUSTER.in(data).resolve("obstacle"));

    FailureAnalysis report = report(application);

    assertThat(report.getDescription()).startsWith("cannot delete");
    assertThat(report.getAction()).startsWith("Fix the problem above").doesNotContain("property");
  }

  @Test
  void aPodWithoutPeersNeedsInitUnlessItsNodeIsTemporary() throws IOException {
    ApplicationContextRunner pod = application("KUBERNETES_SERVICE_HOST=127.0.0.1");

    assertThat(report(pod).getDescription())
        .contains("on Kubernetes", "dengine init --dir " + data);

    pod.withPropertyValues("dengine.embedded.temporary=true")
        .run(context -> assertThat(context).hasNotFailed());
    DirectoryMarker.NEW_CLUSTER.addTo(data);
    pod.run(context -> assertThat(context).hasNotFailed());
  }

  @Test
  void aPartOfAMemberPatternIsBlamedOnItsProperty() {
    FailureAnalysis report = report(application("dengine.embedded.cluster.initial-size=3"));

    assertThat(report.getDescription())
        .startsWith("dengine.embedded.cluster.initial-size = ")
        .contains("cluster.member_pattern");
  }

  @Test
  void anHttpPortInUseSuggestsThatTheInstanceIsAlreadyRunning() throws IOException {
    try (ServerSocket used = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      FailureAnalysis report =
          report(
              application(
                  "dengine.embedded.cluster.member-pattern=127.0.0.{ordinal}:" + TestPorts.port(),
                  "dengine.embedded.cluster.first-ordinal=1",
                  "HOSTNAME=app-1",
                  "dengine.embedded.monitoring.http-address=127.0.0.1:" + used.getLocalPort()));

      assertThat(report.getDescription()).containsSubsequence("already running", "choose another");
      assertThat(report.getAction()).startsWith("Check whether this instance is already running");
    }
  }

  @Test
  void aNodePortInUseSuggestsThatTheInstanceIsAlreadyRunning() throws IOException {
    try (ServerSocket used = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      FailureAnalysis report =
          report(application("dengine.embedded.address=127.0.0.1:" + used.getLocalPort()));

      assertThat(report.getDescription()).startsWith("dengine.embedded.address = ");
      assertThat(report.getAction()).startsWith("Check whether this instance is already running");
    }
  }

  @ParameterizedTest
  @CsvSource({"26, 1a", "0x10, 10", "-1, ffffffffffffffff", "345eb967d44686b7, 345eb967d44686b7"})
  void theFormerShortClusterIdNamesTheLineWithTheSameId(String written, String id) {
    String line = "dengine.embedded.cluster.cluster-id=" + id;

    FailureAnalysis report = report(application("dengine.embedded.cluster-id=" + written));

    assertThat(report.getDescription()).contains("replace it with " + line + " ");
    application(line)
        .run(
            context ->
                assertThat(context.getBean(EmbeddedEngine.class).config().effectiveClusterId())
                    .isEqualTo(Long.parseUnsignedLong(id, 16)));
  }

  @ParameterizedTest
  @CsvSource({
    "CLUSTER_ID, replace it with DENGINE_EMBEDDED_CLUSTER_CLUSTERID=1a",
    "CLUSTERID, replace it with DENGINE_EMBEDDED_CLUSTER_CLUSTERID=1a",
    "MEMBER, did you mean DENGINE_EMBEDDED_MEMBERS?",
    "DIRECTROY, did you mean DENGINE_EMBEDDED_DIRECTORY?",
    "NODE_IDS, did you mean DENGINE_EMBEDDED_NODEID?",
    "CLUSTER_PRIORTY, did you mean DENGINE_EMBEDDED_CLUSTER_PRIORITY?",
    "MEMBER_PATTERN, did you mean DENGINE_EMBEDDED_CLUSTER_MEMBERPATTERN?",
    "MEMBERPATTERN, did you mean DENGINE_EMBEDDED_CLUSTER_MEMBERPATTERN?",
    "_CLUSTER__MEMBER_PATTERN, did you mean DENGINE_EMBEDDED_CLUSTER_MEMBERPATTERN?",
    "HTTP_PORT, docs/configuration.md"
  })
  void anUnknownVariableOfTheNodeNamesItsReplacement(String suffix, String advice) {
    String variable = "DENGINE_EMBEDDED_" + suffix;

    FailureAnalysis report =
        report(
            VariablesTest.with(Map.of(variable, "26"))
                .withPropertyValues("dengine.embedded.directory=" + data));

    assertThat(report.getDescription()).contains(variable, advice);
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void anUnknownSystemPropertyOfTheNodeIsRejected() {
    FailureAnalysis report =
        report(application().withSystemProperties("dengine.embedded.member=1=127.0.0.1:1"));

    assertThat(report.getDescription()).contains("did you mean dengine.embedded.members?");
  }

  @ParameterizedTest
  @CsvSource({
    "backup.continous, backup.continuous",
    "backups.directory, backup.directory",
    "listen-address, cluster.listen-address"
  })
  void aMisspelledPropertyGetsASuggestion(String written, String meant) {
    FailureAnalysis report = report(application("dengine.embedded." + written + "=secret"));

    assertThat(report.getDescription())
        .isEqualTo(
            "dengine.embedded.%s = \"(hidden)\": there is no such setting; did you mean"
                + " dengine.embedded.%s?",
            written, meant);
  }

  @ParameterizedTest
  @ValueSource(strings = {"dengine.embedded.security.tls.", "dengine.tls."})
  void aMissingFileNamesThePropertyOnceAndTheAbsolutePath(String prefix) {
    FailureAnalysis report =
        report(
            application(
                "dengine.embedded.address=127.0.0.1:0",
                prefix + "authority=pki/all.pem",
                prefix + "certificate=pki/all.pem",
                prefix + "key=pki/all.pem"));

    assertThat(report.getDescription().lines().findFirst().orElseThrow())
        .startsWith(prefix)
        .containsOnlyOnce("tls.")
        .contains("no such file at " + Path.of("pki/all.pem").toAbsolutePath());
  }

  private ApplicationContextRunner application(String... properties) {
    return VariablesTest.with(Map.of())
        .withPropertyValues("dengine.embedded.directory=" + data, "dengine.deadline=60s")
        .withPropertyValues(properties);
  }

  /// Asks all registered analyzers in order, as Spring Boot does.
  private static FailureAnalysis report(ApplicationContextRunner application) {
    var environment = new AtomicReference<Environment>();
    var failure = new AtomicReference<Throwable>();
    application
        .withInitializer(
            context -> {
              ConfigurationPropertySources.attach(context.getEnvironment());
              environment.set(context.getEnvironment());
            })
        .run(context -> failure.set(context.getStartupFailure()));
    assertThat(failure.get()).as("the startup failure").isNotNull();
    List<FailureAnalyzer> analyzers =
        SpringFactoriesLoader.forDefaultResourceLocation()
            .load(
                FailureAnalyzer.class,
                SpringFactoriesLoader.ArgumentResolver.of(Environment.class, environment.get()),
                (type, name, needsOtherArguments) -> {});
    return analyzers.stream()
        .map(analyzer -> analyzer.analyze(failure.get()))
        .filter(Objects::nonNull)
        .findFirst()
        .orElseThrow(() -> new AssertionError("only a stack trace is printed", failure.get()));
  }
}
