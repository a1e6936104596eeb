package dengine.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;

import dengine.api.InvalidRequestException;
import dengine.api.service.ServiceClient;
import dengine.client.ReplicaClient;
import dengine.fixtures.TestPorts;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.spring.SessionTables.DeleteSession;
import dengine.spring.SessionTables.FindSession;
import jakarta.servlet.Filter;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.session.SessionAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.security.core.session.SessionRegistry;
import org.springframework.security.core.session.SessionRegistryImpl;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.SessionRepository;
import org.springframework.session.security.SpringSessionBackedSessionRegistry;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.WebApplicationContext;

/// A web application that imports [ClusterSessions].
class ClusterSessionsTest {

  record Names(Table<Long, String> byId) {}

  /// Both injections would be ambiguous if the sessions' service had beans.
  record Injected(Service<?, ?> service, ServiceClient<Void> client) {}

  @Import(ClusterSessions.class)
  static class Sessions {}

  static class OwnService {
    @Bean
    Service<Names, Void> names() {
      return Service.transactional("names", Names.class);
    }
  }

  static class OwnRegistry {
    @Bean
    SessionRegistry registry(FindByIndexNameSessionRepository<?> sessions) {
      return new SpringSessionBackedSessionRegistry<>(sessions);
    }
  }

  @RestController
  static class Login {
    @GetMapping("/login")
    void login(HttpSession session) {
      session.setAttribute("user", "ada");
      session.setAttribute(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, "ada");
    }

    @GetMapping("/user")
    String user(HttpSession session) {
      return session.getAttribute("user") + " for " + session.getMaxInactiveInterval() + " s";
    }

    @GetMapping("/logout")
    void logout(HttpServletRequest request) {
      request.changeSessionId();
      request.getSession().invalidate();
    }
  }

  private final WebApplicationContextRunner withoutEngine =
      new WebApplicationContextRunner()
          .withUserConfiguration(Sessions.class)
          .withConfiguration(
              AutoConfigurations.of(
                  DEngineAutoConfiguration.class,
                  EmbeddedEngineAutoConfiguration.class,
                  SessionAutoConfiguration.class));

  private final WebApplicationContextRunner runner =
      withoutEngine.withPropertyValues("dengine.embedded.temporary=true", "dengine.deadline=60s");

  private static MockHttpServletResponse call(
      WebApplicationContext context, String path, Cookie cookie) throws Exception {
    Filter sessions = context.getBean("springSessionRepositoryFilter", Filter.class);
    MockMvc mvc = MockMvcBuilders.standaloneSetup(new Login()).addFilter(sessions).build();
    return mvc.perform(get(path).cookie(cookie)).andReturn().getResponse();
  }

  @Test
  void aSessionLastsFromLoginToLogout() {
    runner
        .withUserConfiguration(OwnService.class)
        .withBean(Injected.class)
        .withPropertyValues(
            "server.servlet.session.timeout=7200", "server.servlet.session.cookie.secure=true")
        .run(
            context -> {
              Cookie unknown = new Cookie("SESSION", "AAAA");
              Cookie cookie = call(context, "/login", unknown).getCookie("SESSION");
              assertThat(cookie.getSecure()).isTrue();
              assertThat(call(context, "/user", cookie).getContentAsString())
                  .isEqualTo("ada for 7200 s");

              call(context, "/logout", cookie);

              assertThat(call(context, "/user", cookie).getContentAsString()).startsWith("null");
            });
  }

  @Test
  void anIdFromALookupWorksInTheRepositoryButNotAsACookie() {
    runner.run(
        context -> {
          Cookie cookie = call(context, "/login", new Cookie("SESSION", "")).getCookie("SESSION");
          var sessions = context.getBean(ClusterSessionRepository.class);

          String id = sessions.findByPrincipalName("ada").keySet().iterator().next();
          Cookie forged =
              new Cookie("SESSION", Base64.getEncoder().encodeToString(id.getBytes(UTF_8)));

          assertThat(call(context, "/user", forged).getContentAsString()).startsWith("null");
          assertThat(call(context, "/user", cookie).getContentAsString()).startsWith("ada");
          assertThat(sessions.findById(id).<String>getAttribute("user")).isEqualTo("ada");
          assertThat(context.getBean(SessionRepository.class)).isSameAs(sessions);
        });
  }

  @Test
  void aRegistryThatWouldLockUsersOutFailsTheStart() {
    var secured =
        runner.withConfiguration(AutoConfigurations.of(SessionRegistryAutoConfiguration.class));

    secured
        .withBean("local", SessionRegistry.class, SessionRegistryImpl::new)
        .run(context -> assertThat(context).getFailure().hasMessageContaining("bean \"local\""));
    secured
        .withUserConfiguration(OwnRegistry.class)
        .run(context -> assertThat(context).hasSingleBean(SessionRegistry.class));
    new WebApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(SessionRegistryAutoConfiguration.class))
        .withBean(SessionRegistryImpl.class)
        .run(context -> assertThat(context).hasNotFailed());
  }

  @Test
  void springSessionsOwnTimeoutComesFirst() {
    runner
        .withPropertyValues("server.servlet.session.timeout=1h", "spring.session.timeout=2h")
        .run(
            context -> {
              var session = context.getBean(ClusterSessionRepository.class).createSession();
              assertThat(session.getMaxInactiveInterval()).hasHours(2);
            });
  }

  @Test
  @Tag("medium")
  void aRemoteClientCannotCallTheService(@TempDir Path data) {
    String address = TestPorts.address();
    withoutEngine
        .withUserConfiguration(OwnService.class)
        .withPropertyValues(
            "dengine.deadline=60s",
            "dengine.embedded.directory=" + data,
            "dengine.embedded.address=" + address,
            "dengine.embedded.cluster.serve-clients=true")
        .run(
            context -> {
              var builder = ReplicaClient.builder(address).deadline(Duration.ofSeconds(50));
              try (var client = builder.service("dengine.sessions").connect()) {
                assertThatThrownBy(() -> client.query(new FindSession("any")))
                    .isInstanceOf(InvalidRequestException.class);
                assertThatThrownBy(() -> client.submit(new DeleteSession("any")))
                    .isInstanceOf(InvalidRequestException.class);
              }
            });
  }

  @Test
  void aMissingPartFailsTheStart() {
    withoutEngine.run(
        context -> assertThat(context).getFailure().hasStackTraceContaining("one embedded engine"));
    runner
        .withClassLoader(new FilteredClassLoader("org.springframework.session"))
        .run(
            context ->
                assertThat(context).getFailure().hasStackTraceContaining("spring-session-core"));
  }
}
