package dengine.spring;

import static dengine.spring.ClusterSessionRepository.keyOf;
import static dengine.spring.EventConsumerTest.eventually;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import dengine.api.service.Command;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.machine.Service;
import dengine.spring.SessionTables.Attributes;
import dengine.spring.SessionTables.Lifetime;
import dengine.spring.SessionTables.Owner;
import java.awt.Point;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.security.authentication.BadCredentialsException;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.AuthenticationException;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.web.savedrequest.DefaultSavedRequest;
import org.springframework.util.SerializationUtils;

/// Finding the sessions of a user, including those that release 0.8.0 has written.
class SessionIndexTest {

  private static final String CONTEXT = "SPRING_SECURITY_CONTEXT";
  private static final String PASSWORD = "correct horse";

  /// Changes a session as a leader with release 0.8.0 does. Empty attributes delete it.
  record WriteWithoutOwner(String key, Map<String, byte[]> attributes) implements Command<Void> {}

  private static final Service<SessionTables, Void> SERVICE =
      SessionTables.SERVICE.action(
          WriteWithoutOwner.class,
          (tables, write, context) -> {
            if (write.attributes.isEmpty()) {
              tables.lifetimes().remove(write.key);
              tables.attributes().remove(write.key);
            } else {
              Instant now = context.now();
              tables.lifetimes().put(write.key, new Lifetime(now, now, Duration.ofHours(1)));
              tables.attributes().put(write.key, new Attributes(write.attributes));
            }
          });

  private static EmbeddedEngine engine;
  private static EmbeddedService<SessionTables, Void> service;

  private final String ada = "ada-" + UUID.randomUUID();
  private final String bob = "bob-" + UUID.randomUUID();

  @BeforeAll
  static void start(@TempDir Path data) {
    engine = TestSessions.start(data, SERVICE);
    service = engine.service(SERVICE);
  }

  @AfterAll
  static void stop() {
    engine.close();
  }

  private static ClusterSessionRepository instance(boolean hasReviewed, String... packages) {
    TestSessions instance = TestSessions.of(service, Duration.ZERO, List.of(packages));
    if (hasReviewed) {
      instance.index().review();
    }
    return instance.repository();
  }

  private static SecurityContextImpl contextOf(String user) {
    return new SecurityContextImpl(
        UsernamePasswordAuthenticationToken.authenticated(user, null, List.of()));
  }

  private static TrackedSession saved(
      ClusterSessionRepository sessions, String name, Object value) {
    TrackedSession session = sessions.createSession();
    session.setAttribute(name, value);
    sessions.save(session);
    return session;
  }

  private static void writeAsEarlierRelease(String id, Map<String, Object> values) {
    Map<String, byte[]> attributes = new HashMap<>();
    values.forEach((name, value) -> attributes.put(name, SerializationUtils.serialize(value)));
    service.submit(new WriteWithoutOwner(keyOf(id), attributes));
  }

  private static List<String> keysOf(ClusterSessionRepository sessions, String user) {
    return sessions.findByPrincipalName(user).keySet().stream().map(id -> keyOf(id)).toList();
  }

  private static Optional<Owner> ownerOf(String id) {
    return service.read(tables -> tables.owners().get(keyOf(id)));
  }

  private static String storedText(String id) {
    var stored = service.read(tables -> tables.attributes().get(keyOf(id)).orElseThrow());
    return stored.values().values().stream()
        .map(bytes -> new String(bytes, ISO_8859_1))
        .reduce("", String::concat);
  }

  @Test
  void aLookupFollowsTheUserOfASessionAndItsId() {
    ClusterSessionRepository sessions = instance(true);
    TrackedSession session = saved(sessions, CONTEXT, contextOf(ada));
    String renamed = session.changeSessionId();
    assertThat(keysOf(sessions, ada)).containsExactly(keyOf(renamed));

    session.setAttribute(PRINCIPAL_NAME_INDEX_NAME, bob);
    sessions.save(session);
    assertThat(keysOf(sessions, ada)).isEmpty();
    assertThat(keysOf(sessions, bob)).containsExactly(keyOf(renamed));
    assertThat(sessions.findByIndexNameAndIndexValue("another index", bob)).isEmpty();

    session.removeAttribute(PRINCIPAL_NAME_INDEX_NAME);
    session.removeAttribute(CONTEXT);
    sessions.save(session);
    assertThat(ownerOf(renamed)).isEmpty();
  }

  @Test
  void deletingTheSessionsOfAUserLeavesNoRowWithTheName() {
    ClusterSessionRepository sessions = instance(true);
    ClusterSessionRepository withoutOwners = instance(false);
    List<String> ids =
        IntStream.range(0, 40)
            .mapToObj(
                n -> saved(n < 20 ? sessions : withoutOwners, CONTEXT, contextOf(ada)).getId())
            .toList();

    sessions.findByPrincipalName(ada).keySet().forEach(sessions::deleteById);

    assertThat(ids).allMatch(id -> sessions.findById(id) == null && ownerOf(id).isEmpty());
  }

  @Test
  void anyNameCanBeLookedUp() {
    ClusterSessionRepository sessions = instance(true);
    saved(sessions, CONTEXT, new SecurityContextImpl());

    for (String name : List.of("", "\ud83d", "\u20ac".repeat(255), "a".repeat(5000), "a\0b")) {
      String id = saved(sessions, CONTEXT, contextOf(name)).getId();

      assertThat(keysOf(sessions, name)).containsExactly(keyOf(id));
      assertThat(ownerOf(id).orElseThrow().user()).isNotNull();
    }
  }

  @Test
  void aReleaseThatCannotReadTheLoginStillFindsTheSession() {
    ClusterSessionRepository older = instance(true);
    var login = UsernamePasswordAuthenticationToken.authenticated(ada, null, List.of());
    login.setDetails(new Point());

    String id = saved(instance(true, "java.awt"), CONTEXT, new SecurityContextImpl(login)).getId();

    eventually(() -> assertThat(keysOf(older, ada)).containsExactly(keyOf(id)));
  }

  @Test
  void whatAnEarlierReleaseHasChangedIsFoundBeforeAndAfterTheReview() {
    for (boolean hasReviewed : List.of(false, true)) {
      ClusterSessionRepository beforeRollback = instance(true);
      String user = ada + hasReviewed;
      String switched = saved(beforeRollback, CONTEXT, contextOf(bob)).getId();
      String ended = saved(beforeRollback, CONTEXT, contextOf(user)).getId();
      String created = UUID.randomUUID().toString();
      assertThat(keysOf(beforeRollback, bob)).hasSize(1);
      writeAsEarlierRelease(switched, Map.of(CONTEXT, contextOf(user)));
      writeAsEarlierRelease(created, Map.of(CONTEXT, contextOf(user)));
      writeAsEarlierRelease(ended, Map.of());

      ClusterSessionRepository sessions = instance(hasReviewed);

      assertThat(ownerOf(ended).isEmpty()).isEqualTo(hasReviewed);
      assertThat(keysOf(sessions, bob)).isEmpty();
      assertThat(keysOf(sessions, user)).containsOnly(keyOf(switched), keyOf(created));
    }
  }

  /// What a failed login leaves in a session, also inside of the application's own values.
  private static Map<String, Object> withCredentials() {
    var cause = new BadCredentialsException("Bad credentials");
    cause.setAuthenticationRequest(
        UsernamePasswordAuthenticationToken.unauthenticated(PASSWORD, PASSWORD));
    var request = new MockHttpServletRequest();
    request.addHeader("authorization", "Basic " + PASSWORD);
    request.addHeader("Accept", "text/html");
    return Map.of(
        "exception", cause,
        "flash", new ArrayList<>(List.of(new IllegalStateException(cause), contextOf("carol"))),
        "request", new DefaultSavedRequest(request));
  }

  private static void assertOnlyCredentialsAreMissing(String id) {
    TrackedSession session = instance(false).findById(id);
    assertThat(storedText(id)).doesNotContain(PASSWORD);
    assertThat(session.<Exception>getAttribute("exception"))
        .isInstanceOf(BadCredentialsException.class)
        .hasMessage("Bad credentials");
    assertThat(session.<List<Object>>getAttribute("flash").get(1)).isEqualTo(contextOf("carol"));
    assertThat(session.<DefaultSavedRequest>getAttribute("request").getHeaderValues("Accept"))
        .containsExactly("text/html");
  }

  @Test
  void credentialsAreNotStoredButTheRequestKeepsThem() {
    ClusterSessionRepository sessions = instance(false);
    TrackedSession session = sessions.createSession();
    withCredentials().forEach(session::setAttribute);

    sessions.save(session);

    assertOnlyCredentialsAreMissing(session.getId());
    AuthenticationException own = session.getAttribute("exception");
    assertThat(own.getAuthenticationRequest().getCredentials()).isEqualTo(PASSWORD);
  }

  @Test
  void aStartingInstanceRemovesTheCredentialsThatAnEarlierReleaseHasStored() {
    String id = UUID.randomUUID().toString();
    writeAsEarlierRelease(id, withCredentials());
    assertThat(storedText(id)).contains(PASSWORD);
    var index = new SessionIndex(service, new AttributeCodec(null, List.of()));

    index.start();

    try {
      eventually(() -> assertOnlyCredentialsAreMissing(id));
    } finally {
      index.stop();
    }
  }
}
