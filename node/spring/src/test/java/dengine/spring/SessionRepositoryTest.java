package dengine.spring;

import static dengine.spring.ClusterSessionRepository.keyOf;
import static dengine.spring.EventConsumerTest.eventually;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.service.Command;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.machine.Service;
import dengine.spring.SessionTables.ExpireSession;
import dengine.spring.SessionTables.UpdateSession;
import java.awt.Point;
import java.io.IOException;
import java.io.Serializable;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.net.URI;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.validation.BeanPropertyBindingResult;
import org.springframework.web.servlet.FlashMap;

/// Sessions as concurrent requests see them. Each copy from `findById` stands for one request.
class SessionRepositoryTest {

  /// Runs a session's timer as if its original timeout had passed.
  record FireTimer(String key) implements Command<Void> {}

  record Cart(List<String> items) implements Serializable {}

  private static final Service<SessionTables, Void> SERVICE =
      SessionTables.SERVICE.action(
          FireTimer.class,
          (tables, fire, context) -> tables.expire(new ExpireSession(fire.key), context));

  private static EmbeddedEngine engine;
  private static EmbeddedService<SessionTables, Void> service;

  private final ClusterSessionRepository sessions = at(Duration.ZERO);

  @BeforeAll
  static void start(@TempDir Path data) {
    engine = TestSessions.start(data, SERVICE);
    service = engine.service(SERVICE);
  }

  @AfterAll
  static void stop() {
    engine.close();
  }

  /// A repository whose clock is offset from the cluster's.
  private static ClusterSessionRepository at(Duration offset, String... allowedPackages) {
    List<String> packages = new ArrayList<>(List.of(allowedPackages));
    packages.add("dengine.spring");
    return TestSessions.of(service, offset, packages).repository();
  }

  private static String loggedIn(ClusterSessionRepository repository) {
    TrackedSession session = repository.createSession();
    session.setAttribute("user", "ada");
    repository.save(session);
    return session.getId();
  }

  private void request(String id, Consumer<TrackedSession> change) {
    TrackedSession session = sessions.findById(id);
    change.accept(session);
    sessions.save(session);
  }

  private Object attribute(String id, String name) {
    return sessions.findById(id).getAttribute(name);
  }

  private static boolean isStored(String id) {
    return service.read(
        tables ->
            tables.lifetimes().contains(keyOf(id)) || tables.attributes().contains(keyOf(id)));
  }

  @Test
  void aSlowRequestDoesNotUndoALogout() {
    String id = loggedIn(sessions);
    TrackedSession slow = sessions.findById(id);

    sessions.deleteById(id);
    slow.setAttribute("cart", "tea");
    sessions.save(slow);

    assertThat(isStored(id)).isFalse();
  }

  @Test
  void aChangedIdAfterALogoutKeepsOnlyWhatThatRequestHasSet() {
    String id = loggedIn(sessions);
    request(
        id,
        session -> {
          session.setAttribute("cart", new Cart(new ArrayList<>()));
          session.setAttribute("theme", "dark");
          session.setAttribute("day", DayOfWeek.MONDAY);
          session.setAttribute("language", "en");
        });
    TrackedSession slow = sessions.findById(id);
    slow.setAttribute("language", "en");
    sessions.deleteById(id);

    String newId = slow.changeSessionId();
    Cart cart = slow.getAttribute("cart");
    cart.items.add("tea");
    slow.setAttribute("cart", cart); // as Spring does for each session-scoped bean
    slow.setAttribute("user", slow.getAttribute("user"));
    slow.setAttribute("day", slow.getAttribute("day"));
    slow.setAttribute("theme", "dark");
    sessions.save(slow);

    assertThat(isStored(id)).isFalse();
    assertThat(sessions.findById(newId).getAttributeNames())
        .containsOnly("language", "day", "theme");
  }

  @Test
  void aRequestRenewsItsSessionBeforeItSaves() {
    String id = loggedIn(at(Duration.ofHours(-9)));

    sessions.findById(id).setLastAccessedTime(Instant.now());

    assertThat(at(Duration.ofHours(2)).findById(id)).isNotNull();
  }

  @Test
  void theApplicationCanEndASessionByMovingItsLastAccessBack() {
    String id = loggedIn(sessions);

    request(id, session -> session.setLastAccessedTime(Instant.EPOCH));

    assertThat(sessions.findById(id)).isNull();
  }

  @Test
  void aSlowRequestSavesOnlyWhatItHasChanged() {
    String id = loggedIn(sessions);
    request(id, session -> session.setAttribute("theme", "light"));
    TrackedSession slow = sessions.findById(id);

    request(
        id,
        session -> {
          session.removeAttribute("user");
          session.setAttribute("theme", "dark");
          session.setMaxInactiveInterval(Duration.ofHours(1));
        });
    slow.setAttribute("theme", "light"); // as Spring does for each session-scoped bean
    slow.setAttribute("cart", new Cart(List.of("tea")));
    sessions.save(slow);

    assertThat(sessions.findById(id).getAttributeNames()).containsOnly("theme", "cart");
    assertThat(attribute(id, "theme")).isEqualTo("dark");
    assertThat(attribute(id, "cart")).isEqualTo(new Cart(List.of("tea")));
    assertThat(sessions.findById(id).getMaxInactiveInterval()).hasHours(1);
  }

  @Test
  void aValueThatIsChangedInPlaceIsSavedUnlessAnotherRequestHasRemovedIt() {
    String id = loggedIn(sessions);
    request(id, session -> session.setAttribute("cart", new Cart(new ArrayList<>())));

    request(id, session -> session.<Cart>getAttribute("cart").items.add("tea"));
    assertThat(attribute(id, "cart")).isEqualTo(new Cart(List.of("tea")));

    TrackedSession slow = sessions.findById(id);
    request(id, session -> session.removeAttribute("cart"));
    slow.<Cart>getAttribute("cart").items.add("milk");
    sessions.save(slow);
    assertThat(attribute(id, "cart")).isNull();
  }

  @Test
  void aValueWhoseCopySerializesDifferentlyIsNotTakenForChanged() {
    String id = loggedIn(sessions);
    Map<String, String> oversized = new HashMap<>(1024);
    oversized.put("theme", "light");
    request(id, session -> session.setAttribute("settings", oversized));
    TrackedSession slow = sessions.findById(id);

    request(id, session -> session.setAttribute("settings", Map.of("theme", "dark")));
    sessions.save(slow);

    assertThat(attribute(id, "settings")).isEqualTo(Map.of("theme", "dark"));
  }

  @Test
  void aChangedIdKeepsTheAttributesAndEndsTheOldId() {
    String id = loggedIn(sessions);
    TrackedSession withOldId = sessions.findById(id);
    TrackedSession session = sessions.findById(id);

    String newId = session.changeSessionId();
    withOldId.setAttribute("user", "eve");
    sessions.save(withOldId);

    assertThat(isStored(id)).isFalse();
    assertThat(attribute(newId, "user")).isEqualTo("ada");
  }

  @Test
  void aSessionExpiresUnlessARequestRenewsIt() {
    ClusterSessionRepository earlier = at(Duration.ofHours(-8));
    ClusterSessionRepository later = at(Duration.ofHours(3));
    String idle = loggedIn(earlier);
    String active = loggedIn(earlier);
    TrackedSession slow = earlier.findById(active);

    request(active, session -> session.setLastAccessedTime(Instant.now()));
    slow.setAttribute("cart", "tea");
    earlier.save(slow);
    service.submit(new FireTimer(keyOf(active)));

    assertThat(later.findById(idle)).isNull();
    assertThat(later.findById(active)).isNotNull();
  }

  @Test
  void aRequestThatChangesNothingRarelyWrites() {
    String id = loggedIn(sessions);
    Instant stored = sessions.findById(id).getLastAccessedTime();

    request(id, session -> session.setLastAccessedTime(stored.plusSeconds(1)));

    assertThat(sessions.findById(id).getLastAccessedTime()).isEqualTo(stored);
  }

  @Test
  void expiredSessionsAreDeleted() {
    String expired = loggedIn(at(Duration.ofHours(-11)));
    String shortened = loggedIn(at(Duration.ofHours(-2)));
    String unlimited = loggedIn(at(Duration.ofHours(-2)));

    request(shortened, session -> session.setMaxInactiveInterval(Duration.ofHours(1)));
    request(unlimited, session -> session.setMaxInactiveInterval(Duration.ZERO));

    eventually(() -> assertThat(isStored(expired) || isStored(shortened)).isFalse());
    assertThat(at(Duration.ofDays(1000)).findById(unlimited)).isNotNull();
  }

  @Test
  void theTablesDoNotRevealAnId() {
    String id = loggedIn(sessions);

    List<String> keys =
        service.read(tables -> tables.lifetimes().rows().stream().map(row -> row.key()).toList());

    assertThat(keys)
        .isNotEmpty()
        .noneMatch(key -> key.contains(id))
        .allMatch(key -> sessions.findById(key) == null);
  }

  @Test
  void aSessionIsLimitedInSizeEvenAcrossRequests() {
    String id = loggedIn(sessions);
    TrackedSession concurrent = sessions.findById(id);
    request(id, session -> session.setAttribute("photo", new byte[500 << 10]));

    concurrent.setAttribute("video", new byte[20 << 10]);

    assertThatThrownBy(() -> sessions.save(concurrent))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("permitted: 524288");
    assertThatThrownBy(() -> request(id, session -> session.setAttribute("a", new byte[2 << 20])))
        .hasMessageContaining("permitted: 524288");
    sessions.save(concurrent); // as for the error page
    assertThat(sessions.findById(id).getAttributeNames()).containsOnly("user", "photo");
  }

  @Test
  void commonValuesAreAllowed() {
    var errors = new BeanPropertyBindingResult(new Cart(List.of()), "cart");
    errors.reject("empty");
    FlashMap flash = new FlashMap();
    flash.put("errors", errors);
    List<Object> values =
        List.of(
            new CopyOnWriteArrayList<>(List.of(flash)),
            Map.of(
                UUID.randomUUID(),
                BigDecimal.TEN,
                Locale.GERMANY,
                ZonedDateTime.now(ZoneOffset.UTC)),
            new int[][] {{1}},
            URI.create("https://example.com"),
            new IllegalStateException(new SQLException("down")));
    String id = loggedIn(sessions);

    request(id, session -> session.setAttribute("values", values));

    assertThat((List<?>) attribute(id, "values")).hasSameSizeAs(values);
  }

  record NoOperation() implements InvocationHandler, Serializable {
    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
      return null;
    }
  }

  @Test
  void otherClassesAreNotStored() {
    String id = loggedIn(sessions);
    Object proxy =
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Runnable.class}, new NoOperation());

    assertThatThrownBy(() -> request(id, it -> it.setAttribute("spot", List.of(new Point()))))
        .hasMessageContainingAll("\"spot\"", "add java.awt to dengine.sessions.allowed-packages");
    assertThatThrownBy(() -> request(id, session -> session.setAttribute("proxy", proxy)))
        .hasMessageContaining("is not allowed");
    assertThatThrownBy(() -> request(id, session -> session.setAttribute("lock", new Object())))
        .hasMessageContaining("NotSerializableException");
  }

  @Test
  void anAttributeOfALaterReleaseFailsOnlyTheRequestsThatReadIt() {
    ClusterSessionRepository newer = at(Duration.ZERO, "java.awt");
    TrackedSession session = newer.createSession();
    session.setAttribute("spot", new Point(1, 2));
    session.setAttribute("SPRING_SECURITY_SAVED_REQUEST", new Point());
    newer.save(session);
    String id = session.getId();

    request(id, older -> older.setAttribute("cart", "tea"));

    assertThatThrownBy(() -> attribute(id, "spot")).hasMessageContaining("add java.awt to");
    assertThat(attribute(id, "SPRING_SECURITY_SAVED_REQUEST")).isNull();
    assertThat(newer.findById(id).<Point>getAttribute("spot")).isEqualTo(new Point(1, 2));
    assertThat(newer.findById(id).getAttributeNames()).hasSize(3);
  }

  static final class Versioned implements Serializable {
    private static final long serialVersionUID = 0x4141414141414141L;
  }

  @Test
  void aChangedClassEndsOnlyTheSessionsFromBeforeTheInstanceStarted() throws IOException {
    var codec = new AttributeCodec(null, List.of());
    String encoded = new String(codec.encode("cart", new Versioned()), ISO_8859_1);
    var otherVersion = Map.of("cart", encoded.replace("AAAAAAAA", "BBBBBBBB").getBytes(ISO_8859_1));
    String earlier = loggedIn(at(Duration.ofHours(-1)));
    String later = loggedIn(sessions);

    for (String id : List.of(earlier, later)) {
      service.submit(
          new UpdateSession(
              keyOf(id), Instant.now(), Optional.empty(), otherVersion, Map.of(), List.of()));
      assertThat(attribute(id, "user")).isEqualTo("ada");
      assertThatThrownBy(() -> attribute(id, "cart")).hasMessageContaining("serialVersionUID");
    }

    assertThat(isStored(earlier)).isFalse();
    assertThat(isStored(later)).isTrue();
  }
}
