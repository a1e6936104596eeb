package dengine.spring;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;

import jakarta.annotation.PreDestroy;
import jakarta.servlet.Filter;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpSession;
import java.io.InvalidObjectException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.security.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Scope;
import org.springframework.core.annotation.AnnotationAwareOrderComparator;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.mock.web.MockServletContext;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.config.annotation.web.configurers.AbstractHttpConfigurer;
import org.springframework.security.core.session.SessionRegistry;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.jdbc.config.annotation.web.http.EnableJdbcHttpSession;
import org.springframework.session.security.SpringSessionBackedSessionRegistry;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.request.MockHttpServletRequestBuilder;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.support.AnnotationConfigWebApplicationContext;
import org.springframework.web.servlet.config.annotation.EnableWebMvc;

/// Runs one Spring Security application with our store and with Spring Session's JDBC store, and
/// requires the same responses.
@Tag("medium")
class SessionContractTest {

  /// Users whose names start with this are rejected if they have a session. Others may have two.
  private static final String SINGLE = "single-";

  /// Stands for a class that only a later release has.
  static final class Unreadable implements Serializable {
    private static final long serialVersionUID = 1L;
    private static volatile boolean isReadable;

    private void readObject(ObjectInputStream in) throws InvalidObjectException {
      if (!isReadable) {
        throw new InvalidObjectException("this release cannot read it");
      }
    }
  }

  static class Cart implements Serializable {
    private static final long serialVersionUID = 1L;
    private static final Queue<String> ABANDONED = new ConcurrentLinkedQueue<>();
    private int items;

    @PreDestroy
    void abandon() {
      ABANDONED.add("abandoned");
    }
  }

  /// What happens while the next request is running.
  record Meanwhile(Queue<Runnable> actions) {
    void run() {
      Runnable action = actions.poll();
      if (action != null) {
        CompletableFuture.runAsync(action).orTimeout(50, SECONDS).join();
      }
    }
  }

  @RestController
  record Pages(
      FindByIndexNameSessionRepository<?> sessions,
      ObjectProvider<Cart> carts,
      Meanwhile meanwhile) {

    @GetMapping("/me")
    String me(Principal user) {
      return user.getName();
    }

    @GetMapping("/public/set")
    void set(HttpSession session, @RequestParam("name") String name) {
      meanwhile.run();
      session.setAttribute(name, name.equals("later") ? new Unreadable() : "set");
    }

    @GetMapping("/public/get")
    String read(HttpSession session, @RequestParam("name") String name) {
      return String.valueOf(session.getAttribute(name));
    }

    @GetMapping("/public/add")
    String add() {
      return String.valueOf(++carts.getObject().items);
    }

    @GetMapping("/public/abandon")
    String abandon(HttpSession session) {
      session.removeAttribute(
          "org.springframework.web.context.request.ServletRequestAttributes"
              + ".DESTRUCTION_CALLBACK.cart");
      return Cart.ABANDONED.poll();
    }

    @GetMapping("/public/sessions")
    String count(@RequestParam("user") String user) {
      return String.valueOf(sessions.findByPrincipalName(user).size());
    }

    @GetMapping("/public/erase")
    void erase(@RequestParam("user") String user) {
      sessions.findByPrincipalName(user).keySet().forEach(sessions::deleteById);
    }

    @GetMapping("/others")
    void endOthers(Principal user, HttpSession own) {
      sessions.findByPrincipalName(user.getName()).keySet().stream()
          .filter(id -> !id.equals(own.getId()))
          .forEach(sessions::deleteById);
    }
  }

  @EnableWebMvc
  @EnableWebSecurity
  @Import(Pages.class)
  static class Shop {
    @Bean
    SecurityFilterChain strict(HttpSecurity http) throws Exception {
      return secure(http)
          .securityMatcher(
              request -> String.valueOf(request.getParameter("username")).startsWith(SINGLE))
          .sessionManagement(limits -> limits.maximumSessions(1).maxSessionsPreventsLogin(true))
          .build();
    }

    @Bean
    SecurityFilterChain lenient(HttpSecurity http) throws Exception {
      return secure(http)
          .sessionManagement(limits -> limits.maximumSessions(2).expiredUrl("/expired"))
          .build();
    }

    private static HttpSecurity secure(HttpSecurity http) throws Exception {
      return http.authorizeHttpRequests(
              pages -> pages.requestMatchers("/public/*").permitAll().anyRequest().authenticated())
          .csrf(AbstractHttpConfigurer::disable)
          .formLogin(Customizer.withDefaults());
    }

    @Bean
    UserDetailsService users(Meanwhile meanwhile) {
      return name -> {
        meanwhile.run();
        return User.withUsername(name).password("{noop}secret").roles("USER").build();
      };
    }

    @Bean
    Meanwhile meanwhile() {
      return new Meanwhile(new ConcurrentLinkedQueue<>());
    }

    @Bean
    @Scope("session")
    Cart cart() {
      return new Cart();
    }
  }

  @AutoConfigurationPackage
  @Import(ClusterSessions.class)
  @ImportAutoConfiguration({
    DEngineAutoConfiguration.class,
    EmbeddedEngineAutoConfiguration.class,
    SessionRegistryAutoConfiguration.class
  })
  static class InCluster {}

  @EnableJdbcHttpSession
  static class InDatabase {
    @Bean
    DataSource database() {
      return new EmbeddedDatabaseBuilder()
          .setType(EmbeddedDatabaseType.H2)
          .addScript("org/springframework/session/jdbc/schema-h2.sql")
          .build();
    }

    @Bean
    DataSourceTransactionManager transactions(DataSource database) {
      return new DataSourceTransactionManager(database);
    }

    @Bean
    SessionRegistry registry(FindByIndexNameSessionRepository<?> sessions) {
      return new SpringSessionBackedSessionRegistry<>(sessions);
    }
  }

  /// The application with one store, and the responses that its browsers have got.
  private static final class Site {
    final AnnotationConfigWebApplicationContext context =
        new AnnotationConfigWebApplicationContext();
    final List<String> responses = new ArrayList<>();
    final MockMvc mvc;

    Site(Class<?> store) {
      TestPropertyValues.of("dengine.embedded.temporary=true", "dengine.deadline=60s")
          .applyTo(context);
      context.setServletContext(new MockServletContext());
      context.register(Shop.class, store);
      context.refresh();
      // Spring Security's filter has no order of its own, and so comes last.
      List<Filter> filters = new ArrayList<>(context.getBeansOfType(Filter.class).values());
      AnnotationAwareOrderComparator.sort(filters);
      mvc =
          MockMvcBuilders.webAppContextSetup(context)
              .addFilters(filters.toArray(Filter[]::new))
              .build();
    }

    Browser browser() {
      return new Browser(this);
    }

    void duringNextRequest(Runnable action) {
      context.getBean(Meanwhile.class).actions.add(action);
    }
  }

  private static final class Browser {
    private final Site site;
    private volatile Cookie cookie = new Cookie("SESSION", "");

    Browser(Site site) {
      this.site = site;
    }

    Browser logIn(String user) {
      return logIn(user, "secret");
    }

    Browser logIn(String user, String password) {
      return send(post("/login").param("username", user).param("password", password));
    }

    Browser visit(String path) {
      return send(get(path));
    }

    private Browser send(MockHttpServletRequestBuilder request) {
      try {
        var response = site.mvc.perform(request.cookie(cookie)).andReturn().getResponse();
        Cookie set = response.getCookie("SESSION");
        cookie = set == null ? cookie : set;
        String target = response.getRedirectedUrl();
        site.responses.add(
            target == null
                ? response.getContentAsString()
                : target.replace("http://localhost", ""));
      } catch (ServletException failure) {
        site.responses.add("failed");
      } catch (Exception unexpected) {
        throw new AssertionError(unexpected);
      }
      return this;
    }
  }

  private static Site cluster;
  private static Site database;

  @BeforeAll
  static void start() {
    cluster = new Site(InCluster.class);
    database = new Site(InDatabase.class);
  }

  @AfterAll
  static void stop() {
    cluster.context.close();
    database.context.close();
  }

  /// Each response is its body, or else the target of its redirect.
  private static void bothRespond(Consumer<Site> story, String... expected) {
    for (Site site : List.of(database, cluster)) {
      site.responses.clear();
      story.accept(site);
    }
    assertThat(database.responses).as("with JDBC").containsExactly(expected);
    assertThat(cluster.responses).isEqualTo(database.responses);
  }

  @Test
  void aLoginReturnsToTheRequestedPageAndALogoutEndsIt() {
    bothRespond(
        site -> site.browser().visit("/me").logIn("ada").visit("/me").visit("/logout").visit("/me"),
        "/login",
        "/me?continue",
        "ada",
        "/login?logout",
        "/login");
  }

  @Test
  void theLoginPageCanSayWhyALoginHasFailed() {
    bothRespond(
        site ->
            site.browser()
                .logIn("bob", "wrong")
                .visit("/public/get?name=SPRING_SECURITY_LAST_EXCEPTION"),
        "/login?error",
        "org.springframework.security.authentication.BadCredentialsException: Bad credentials");
  }

  @Test
  void aLimitOfOneSessionRejectsOnlyAnotherBrowser() {
    String user = SINGLE + "carol";
    bothRespond(
        site -> {
          Browser laptop = site.browser().logIn(user).logIn(user);
          Browser phone = site.browser().logIn(user);
          laptop.visit("/logout");
          phone.logIn(user).visit("/me");
        },
        "/",
        "/",
        "/login?error",
        "/login?logout",
        "/",
        user);
  }

  @Test
  void aLoginBeyondTheLimitEndsTheOldestSession() {
    bothRespond(
        site -> {
          Browser first = site.browser().logIn("dave");
          Browser second = site.browser().logIn("dave");
          site.browser().logIn("dave").visit("/me");
          first.visit("/me").visit("/me");
          second.visit("/me");
        },
        "/",
        "/",
        "/",
        "dave",
        "/expired",
        "/login",
        "dave");
  }

  @Test
  void aUserCanEndTheOtherSessionsAndAnAdministratorAllOfThem() {
    bothRespond(
        site -> {
          Browser phone = site.browser().logIn("erin");
          Browser laptop = site.browser().logIn("erin").visit("/public/sessions?user=erin");
          laptop.visit("/others").visit("/me");
          phone.visit("/me");
          site.browser().visit("/public/erase?user=erin").visit("/public/sessions?user=erin");
          laptop.visit("/me");
        },
        "/",
        "/",
        "2",
        "",
        "erin",
        "/login",
        "",
        "0",
        "/login");
  }

  @Test
  void aDoubleClickOnTheLoginButtonLogsIn() {
    bothRespond(
        site -> {
          // With JDBC, a second login that adds the same attribute violates a constraint.
          Browser browser = site.browser().logIn("frank");
          site.duringNextRequest(() -> browser.logIn("frank"));
          browser.logIn("frank").visit("/me");
        },
        "/",
        "/",
        "/",
        "frank");
  }

  @Test
  void aSlowRequestDoesNotUndoALogout() {
    bothRespond(
        site -> {
          Browser browser = site.browser().logIn("grace");
          Browser slowTab = site.browser();
          slowTab.cookie = browser.cookie;
          site.duringNextRequest(() -> browser.visit("/logout"));
          slowTab.visit("/public/set?name=theme").visit("/me");
        },
        "/",
        "/login?logout",
        "",
        "/login");
  }

  @Test
  void concurrentRequestsKeepEachOthersAttributes() {
    bothRespond(
        site -> {
          Browser browser = site.browser().logIn("heidi");
          site.duringNextRequest(() -> browser.visit("/public/set?name=a"));
          browser
              .visit("/public/set?name=b")
              .visit("/public/get?name=a")
              .visit("/public/get?name=b");
        },
        "/",
        "",
        "",
        "set",
        "set");
  }

  @Test
  void aSessionBeanKeepsItsStateAndItsDestroyMethod() {
    bothRespond(
        site -> site.browser().visit("/public/add").visit("/public/add").visit("/public/abandon"),
        "1",
        "2",
        "abandoned");
  }

  @Test
  void anUnreadableAttributeFailsOnlyTheRequestThatReadsIt() {
    bothRespond(
        site -> {
          Browser browser = site.browser().logIn("ivan");
          Unreadable.isReadable = true;
          browser.visit("/public/set?name=later");
          Unreadable.isReadable = false;
          browser.visit("/public/set?name=a").visit("/public/get?name=later").visit("/me");
        },
        "/",
        "",
        "",
        "failed",
        "ivan");
  }
}
