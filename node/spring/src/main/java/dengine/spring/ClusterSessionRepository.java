package dengine.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import dengine.api.DEngineException;
import dengine.api.service.CommandRejectedException;
import dengine.api.service.ServiceClient;
import dengine.spring.SessionTables.Attributes;
import dengine.spring.SessionTables.CreateSession;
import dengine.spring.SessionTables.DeleteSession;
import dengine.spring.SessionTables.FindSession;
import dengine.spring.SessionTables.Lifetime;
import dengine.spring.SessionTables.RenameSession;
import dengine.spring.SessionTables.Stored;
import dengine.spring.SessionTables.UpdateSession;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.io.InvalidClassException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.SessionIdGenerator;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/// Loads and saves sessions through the service of [SessionTables]. Thread-safe.
///
/// Ids are not stored, so a lookup by user returns an *alias* for each session, which is made from
/// its key. All methods accept an alias, but [RequestSessions] keeps a browser from using one.
final class ClusterSessionRepository implements FindByIndexNameSessionRepository<TrackedSession> {

  private static final String ALIAS_PREFIX = "sha256-";
  private static final Pattern ALIAS = Pattern.compile(ALIAS_PREFIX + "[0-9a-f]{64}");

  /// A request that changes nothing renews its session only after this fraction of the timeout.
  private static final int RENEWALS_PER_TIMEOUT = 100;

  private static final Duration RENEWAL_WITHOUT_TIMEOUT = Duration.ofHours(1);

  private final ThrottledLog log = new ThrottledLog(ClusterSessions.class);
  private final ServiceClient<?> service;
  private final SessionIndex index;
  private final AttributeCodec codec;
  private final SessionIdGenerator ids;
  private final Duration timeout;
  private final Clock clock;
  private final Instant started;

  ClusterSessionRepository(
      ServiceClient<?> service,
      SessionIndex index,
      AttributeCodec codec,
      SessionIdGenerator ids,
      Duration timeout,
      Clock clock) {
    this.service = service;
    this.index = index;
    this.codec = codec;
    this.ids = ids;
    this.timeout = timeout;
    this.clock = clock;
    this.started = clock.instant();
  }

  static boolean isAlias(String id) {
    return ALIAS.matcher(id).matches();
  }

  /// An id is random and long, so a fast hash without a salt is enough to hide it.
  static String keyOf(String id) {
    return isAlias(id)
        ? id.substring(ALIAS_PREFIX.length())
        : SessionTables.sha256(id.getBytes(UTF_8));
  }

  @Override
  public TrackedSession createSession() {
    Instant now = clock.instant();
    return new TrackedSession(this, ids.generate(), new Lifetime(now, now, timeout), Map.of());
  }

  /// The query is linearizable, so a logout takes effect on all instances at once.
  @Override
  public @Nullable TrackedSession findById(String id) {
    return service
        .query(new FindSession(keyOf(id)))
        .filter(stored -> !hasEnded(stored.lifetime()))
        .map(stored -> copyOf(id, stored))
        .orElse(null);
  }

  /// The current request's session has its real id, by which Spring Security and applications tell
  /// it from the user's other sessions.
  @Override
  public Map<String, TrackedSession> findByIndexNameAndIndexValue(String name, String value) {
    Map<String, TrackedSession> found = new HashMap<>();
    if (PRINCIPAL_NAME_INDEX_NAME.equals(name) && value != null) {
      String current = currentId();
      index
          .sessionsOf(value)
          .forEach(
              (key, stored) -> {
                String id =
                    current != null && keyOf(current).equals(key) ? current : ALIAS_PREFIX + key;
                if (!hasEnded(stored.lifetime())) {
                  found.put(id, copyOf(id, stored));
                }
              });
    }
    return found;
  }

  private static @Nullable String currentId() {
    HttpSession session =
        RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current
            ? current.getRequest().getSession(false)
            : null;
    return session == null ? null : session.getId();
  }

  private TrackedSession copyOf(String id, Stored stored) {
    var session = new TrackedSession(this, id, stored.lifetime(), stored.attributes().values());
    session.saved = stored.lifetime();
    return session;
  }

  @Override
  public void deleteById(String id) {
    service.submit(new DeleteSession(keyOf(id)));
  }

  /// Spring Session calls this several times in a request, and again for its error page.
  @Override
  public void save(TrackedSession session) {
    if (session.hasFailed) {
      return;
    }
    try {
      write(session);
    } catch (IOException | DEngineException | CommandRejectedException failure) {
      session.hasFailed = true;
      // Unwrapped, it would get a status that says that the request had no effect.
      throw new IllegalStateException(
          "The HTTP session could not be saved: " + failure.getMessage(), failure);
    }
  }

  private void write(TrackedSession session) throws IOException {
    String key = keyOf(session.getId());
    UpdateSession update = session.changes(key, codec);
    Map<String, byte[]> written = new HashMap<>(update.added());
    written.putAll(update.changed());
    requireStorable(written);
    if (session.saved == null) {
      service.submit(
          new CreateSession(key, new Stored(session.lifetime(), new Attributes(written))));
    } else if (session.isBackdated) {
      // An update would keep the later time.
      deleteById(session.getId());
    } else if (update.onlyRenews()) {
      renewIfDue(session);
      return;
    } else {
      service.submit(update);
    }
    session.markSaved(update);
    index.written(key, new Attributes(written));
  }

  /// A class that is not allowed must fail this request, and not each later one.
  private void requireStorable(Map<String, byte[]> attributes) throws IOException {
    for (var attribute : SessionTables.checked(attributes).values().entrySet()) {
      var unused = codec.read(attribute.getKey(), attribute.getValue());
    }
  }

  boolean hasEnded(Lifetime lifetime) {
    return lifetime.hasEndedAt(clock.instant());
  }

  /// Runs when a request loads its session, which could otherwise expire before the request saves
  /// it. If it fails, the request continues, and tries again when it saves.
  void renewIfDue(TrackedSession session) {
    Lifetime saved = session.saved;
    Instant accessed = session.getLastAccessedTime();
    if (saved == null || accessed.isBefore(saved.accessed().plus(renewalInterval(saved)))) {
      return;
    }
    try {
      service.submit(UpdateSession.of(keyOf(session.getId()), accessed, Map.of()));
      session.saved = new Lifetime(saved.created(), accessed, saved.timeout());
    } catch (DEngineException failure) {
      log.warn("event=session-not-renewed", failure);
    }
  }

  private static Duration renewalInterval(Lifetime lifetime) {
    return lifetime.expiry().isPresent()
        ? lifetime.timeout().dividedBy(RENEWALS_PER_TIMEOUT)
        : RENEWAL_WITHOUT_TIMEOUT;
  }

  /// Moves a session to a new id, and returns that. It takes effect at once: Spring Session deletes
  /// a session only by its latest id, so the old id would survive a logout in the same request.
  String rename(TrackedSession session) {
    String id = ids.generate();
    if (session.saved != null) {
      service.submit(new RenameSession(keyOf(session.getId()), keyOf(id)));
      // After a double click on the login button, the first request has already moved the session.
      if (findById(id) == null) {
        Lifetime lifetime =
            new Lifetime(
                session.getCreationTime(), clock.instant(), session.getMaxInactiveInterval());
        service.submit(
            new CreateSession(keyOf(id), new Stored(lifetime, new Attributes(Map.of()))));
        session.startOver();
      }
    }
    return id;
  }

  /// Decodes an attribute that a request reads. Returns null if it counts as absent.
  ///
  /// Spring's own attributes grant nothing by their absence, and the user must be able to log in
  /// and out. One of the application's may be a restriction, or be overwritten with a default.
  AttributeCodec.@Nullable Decoded decode(TrackedSession session, String name, byte[] bytes) {
    try {
      return codec.decode(name, bytes);
    } catch (IOException unreadable) {
      if (name.startsWith("SPRING_SECURITY_") || name.startsWith("org.springframework.")) {
        log.warn("event=session-unreadable detail=\"the attribute counts as absent\"", unreadable);
        return null;
      }
      String outcome = "Only a release that can read this attribute can use it.";
      if (isOutdated(session, unreadable)) {
        deleteById(session.getId());
        outcome = "The session is deleted. To keep sessions, give the class a serialVersionUID.";
      }
      throw new IllegalStateException(
          "The HTTP session could not be read: " + unreadable.getMessage() + ". " + outcome,
          unreadable);
    }
  }

  /// Whether this instance's release has changed the attribute's class. Each request of that user
  /// would then fail, and renew the session. A younger session may be from a later release.
  private boolean isOutdated(TrackedSession session, IOException unreadable) {
    return unreadable.getCause() instanceof InvalidClassException changed
        && changed.classname != null
        && session.getCreationTime().isBefore(started);
  }
}
