package dengine.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import dengine.api.DEngineException;
import dengine.api.log.SafeLogger;
import dengine.embedded.EmbeddedService;
import dengine.machine.Row;
import dengine.machine.RowPage;
import dengine.machine.Rows;
import dengine.spring.SessionTables.Attributes;
import dengine.spring.SessionTables.Owner;
import dengine.spring.SessionTables.SetOwners;
import dengine.spring.SessionTables.Stored;
import dengine.spring.SessionTables.UpdateSession;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.session.MapSession;
import org.springframework.session.PrincipalNameIndexResolver;

/// Finds the sessions of a user. Thread-safe.
///
/// The leader cannot decode attributes, so it only notes that a session's owner is unknown. The
/// instance that has saved the session supplies the owner a moment later. A lookup also decodes
/// the sessions with unknown owners, so it never depends on that.
///
/// Release 0.8.0 keeps no owners, stores passwords, and may have run until this instance started.
/// Each instance therefore reviews all sessions once, as soon as the leader keeps owners. Until
/// then, a lookup reads all sessions.
final class SessionIndex implements SmartLifecycle {

  private static final System.Logger LOG = SafeLogger.of(ClusterSessions.class.getName());

  /// Small, because each session may have [SessionTables#MAX_BYTES].
  private static final int PAGE_SIZE = 16;

  /// Even in UTF-8, a name of this length fits into an index.
  private static final int MAX_NAME_LENGTH = 255;

  private static final long MAX_RETRY_SECONDS = 60;

  private record Found(String key, Optional<Stored> session, Optional<Owner> owner) {}

  private record Page(List<Found> found, Optional<String> next) {}

  private final ThrottledLog log = new ThrottledLog(ClusterSessions.class);
  private final EmbeddedService<SessionTables, Void> service;
  private final AttributeCodec codec;
  private volatile boolean isReviewed;
  private volatile @Nullable BackgroundTasks tasks;

  SessionIndex(EmbeddedService<SessionTables, Void> service, AttributeCodec codec) {
    this.service = service;
    this.codec = codec;
  }

  /// A user's sessions by key, including those that have expired but are not deleted yet.
  Map<String, Stored> sessionsOf(String name) {
    String user = indexed(name);
    Map<String, Stored> sessions = new HashMap<>();
    BiConsumer<Found, Owner> collect =
        (found, owner) -> {
          if (user.equals(owner.user())) {
            sessions.put(found.key, found.session.orElseThrow());
          }
        };
    if (isReviewed) {
      // The unknown ones come first, because their owners may be supplied in between.
      scan(tables -> tables.ownedBy(null), collect);
      scan(tables -> tables.ownedBy(user), collect);
    } else {
      scan(tables -> tables.attributes().rows(), collect);
    }
    return sessions;
  }

  /// Supplies the owner after a save. If this has no effect, the next lookup does it.
  void written(String key, Attributes changed) {
    String digest = changed.identityDigest();
    if (isReviewed && !digest.isEmpty()) {
      var unused = service.submitAsync(new SetOwners(Map.of(key, ownerIn(changed, digest))));
    }
  }

  /// Corrects the owners of all sessions, and removes any credentials from them.
  void review() {
    // A leader that keeps no owners rejects this.
    service.submit(new SetOwners(Map.of()));
    boolean areStored = scan(tables -> tables.attributes().rows(), (found, owner) -> redact(found));
    isReviewed = areStored && scan(tables -> tables.owners().rows(), (found, owner) -> {});
  }

  private void redact(Found found) {
    Stored session = found.session.orElseThrow();
    Map<String, byte[]> redacted = new HashMap<>();
    for (var attribute : session.attributes().values().entrySet()) {
      try {
        codec
            .redact(attribute.getKey(), attribute.getValue())
            .ifPresent(bytes -> redacted.put(attribute.getKey(), bytes));
      } catch (IOException unreadable) {
        log.warn("event=session-unreadable detail=\"the attribute is left as it is\"", unreadable);
      }
    }
    if (!redacted.isEmpty()) {
      service.submit(UpdateSession.of(found.key, session.lifetime().accessed(), redacted));
    }
  }

  /// Passes each session in a range of keys to an action, and corrects its stored owner. Returns
  /// whether all corrections were stored.
  private boolean scan(
      Function<SessionTables, Rows<String, ?>> range, BiConsumer<Found, Owner> action) {
    boolean areStored = true;
    Optional<String> next = Optional.of("");
    while (next.isPresent()) {
      String cursor = next.get();
      Page page = service.read(tables -> load(tables, range.apply(tables).page(cursor, PAGE_SIZE)));
      Map<String, Owner> corrections = new HashMap<>();
      for (Found found : page.found) {
        Owner stored = found.owner.orElse(Owner.NONE);
        Owner owner = found.session.map(it -> ownerOf(it.attributes(), stored)).orElse(Owner.NONE);
        if (!owner.equals(stored)) {
          corrections.put(found.key, owner);
        }
        if (found.session.isPresent()) {
          action.accept(found, owner);
        }
      }
      areStored = areStored && (corrections.isEmpty() || store(corrections));
      next = page.next;
    }
    return areStored;
  }

  private static Page load(SessionTables tables, RowPage<String, ?> page) {
    List<Found> found =
        page.rows().stream()
            .map(Row::key)
            .map(key -> new Found(key, tables.find(key), tables.owners().get(key)))
            .toList();
    return new Page(found, page.next());
  }

  /// A lookup must also work in a full cluster, and under a leader that keeps no owners.
  private boolean store(Map<String, Owner> owners) {
    try {
      service.submit(new SetOwners(owners));
      return true;
    } catch (DEngineException failure) {
      LOG.log(System.Logger.Level.DEBUG, "event=session-owners-not-stored", failure);
      return false;
    }
  }

  private Owner ownerOf(Attributes attributes, Owner stored) {
    String digest = attributes.identityDigest();
    if (digest.isEmpty()) {
      return Owner.NONE;
    }
    return stored.user() != null && stored.digest().equals(digest)
        ? stored
        : ownerIn(attributes, digest);
  }

  /// The owner stays unknown if this release cannot read it, because another one may.
  private Owner ownerIn(Attributes attributes, String digest) {
    MapSession session = new MapSession("");
    try {
      for (String name : SessionTables.IDENTITY) {
        byte[] bytes = attributes.values().get(name);
        session.setAttribute(name, bytes == null ? null : codec.read(name, bytes));
      }
      String name = new PrincipalNameIndexResolver<>().resolveIndexValueFor(session);
      return new Owner(name == null ? "" : indexed(name), digest);
    } catch (IOException | RuntimeException unreadable) {
      log.warn("event=session-unreadable detail=\"its user is unknown\"", unreadable);
      return new Owner(null, digest);
    }
  }

  /// A name that an index cannot hold gets a substitute, which is too long to equal another name.
  private static String indexed(String name) {
    boolean fits =
        !name.isEmpty() && name.length() <= MAX_NAME_LENGTH && UTF_8.newEncoder().canEncode(name);
    return fits ? name : "#".repeat(MAX_NAME_LENGTH) + SessionTables.sha256(name.getBytes(UTF_8));
  }

  @Override
  public void start() {
    BackgroundTasks started = new BackgroundTasks("dengine-sessions");
    tasks = started;
    reviewAfter(0, started);
  }

  /// A failure is no warning, because it is normal until there is a leader of this release.
  private void reviewAfter(long seconds, BackgroundTasks running) {
    running.schedule(
        "sessions-not-reviewed",
        Duration.ofSeconds(seconds),
        () -> {
          try {
            review();
          } catch (DEngineException failure) {
            LOG.log(System.Logger.Level.DEBUG, "event=sessions-not-reviewed", failure);
          } finally {
            if (!isReviewed) {
              reviewAfter(Math.min(2 * seconds + 1, MAX_RETRY_SECONDS), running);
            }
          }
        });
  }

  /// Does not wait, because a review ends with the engine.
  @Override
  public void stop() {
    BackgroundTasks running = tasks;
    tasks = null;
    if (running != null) {
      running.shutdown();
    }
  }

  @Override
  public boolean isRunning() {
    return tasks != null;
  }
}
