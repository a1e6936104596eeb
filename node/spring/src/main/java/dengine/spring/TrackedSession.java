package dengine.spring;

import dengine.spring.SessionTables.Lifetime;
import dengine.spring.SessionTables.UpdateSession;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.session.Session;

/// One request's copy of a session, with what it has last loaded or saved. An attribute is decoded
/// when it is first read, so those of another release pass through untouched. Thread-safe, because
/// an asynchronous request uses several threads.
final class TrackedSession implements Session {

  /// @param value null if it is removed, or not decoded yet
  /// @param saved what the next save compares it with; null if it is not stored
  /// @param isOwn whether this request has set or removed it
  @SuppressWarnings("ArrayRecordComponent") // compared by identity, which is enough
  private record Attribute(@Nullable Object value, byte @Nullable [] saved, boolean isOwn) {

    Attribute savedAs(byte @Nullable [] bytes) {
      return new Attribute(value, bytes, isOwn);
    }
  }

  private final ClusterSessionRepository repository;
  private final Instant created;
  private final Map<String, Attribute> attributes = new ConcurrentHashMap<>();
  private volatile String id;
  private volatile Instant accessed;
  private volatile Duration timeout;

  /// Whether an empty session has taken the place of the stored one. See [#startOver].
  private volatile boolean hasStartedOver;

  /// The lifetime that the next save compares with; null for a new session.
  volatile @Nullable Lifetime saved;

  /// Whether the application has ended the session by moving its last access back.
  volatile boolean isBackdated;

  /// Whether a save has failed, which the repository reports only once.
  volatile boolean hasFailed;

  TrackedSession(
      ClusterSessionRepository repository,
      String id,
      Lifetime lifetime,
      Map<String, byte[]> stored) {
    this.repository = repository;
    this.id = id;
    this.created = lifetime.created();
    this.accessed = lifetime.accessed();
    this.timeout = lifetime.timeout();
    stored.forEach((name, bytes) -> attributes.put(name, new Attribute(null, bytes, false)));
  }

  Lifetime lifetime() {
    return new Lifetime(created, accessed, timeout);
  }

  /// What differs from the stored session, including values that were changed in place.
  UpdateSession changes(String key, AttributeCodec codec) throws IOException {
    Map<String, byte[]> added = new TreeMap<>();
    Map<String, byte[]> changed = new TreeMap<>();
    List<String> removed = new ArrayList<>();
    for (var entry : attributes.entrySet()) {
      Attribute attribute = entry.getValue();
      if (attribute.value != null) {
        byte[] bytes = codec.encode(entry.getKey(), attribute.value);
        if (!Arrays.equals(attribute.saved, bytes)) {
          (attribute.saved == null ? added : changed).put(entry.getKey(), bytes);
        }
      } else if (attribute.isOwn && attribute.saved != null) {
        removed.add(entry.getKey());
      }
    }
    Lifetime before = saved;
    Optional<Duration> newTimeout =
        Optional.of(timeout).filter(now -> before == null || !now.equals(before.timeout()));
    return new UpdateSession(key, accessed, newTimeout, added, changed, removed);
  }

  void markSaved(UpdateSession update) {
    update.added().forEach(this::markSaved);
    update.changed().forEach(this::markSaved);
    update.removed().forEach(name -> markSaved(name, null));
    saved = new Lifetime(created, update.accessed(), update.timeout().orElse(timeout));
  }

  private void markSaved(String name, byte @Nullable [] bytes) {
    attributes.computeIfPresent(name, (same, attribute) -> attribute.savedAs(bytes));
  }

  /// The stored session has ended, and an empty one has taken its place. It gets what this request
  /// sets. What the request has loaded stays readable, but must not be stored again.
  void startOver() {
    hasStartedOver = true;
    attributes.replaceAll(
        (name, attribute) -> attribute.isOwn ? attribute.savedAs(null) : attribute);
  }

  @Override
  public String getId() {
    return id;
  }

  @Override
  public String changeSessionId() {
    String changed = repository.rename(this);
    id = changed;
    return changed;
  }

  @Override
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Spring Session's signature
  public <T> @Nullable T getAttribute(String name) {
    Attribute attribute = name == null ? null : attributes.get(name);
    if (attribute != null
        && attribute.value == null
        && attribute.saved != null
        && !attribute.isOwn) {
      AttributeCodec.Decoded decoded = repository.decode(this, name, attribute.saved);
      if (decoded != null) {
        attributes.replace(name, attribute, new Attribute(decoded.value(), decoded.bytes(), false));
        attribute = attributes.get(name);
      }
    }
    return attribute == null ? null : (T) attribute.value;
  }

  @Override
  public Set<String> getAttributeNames() {
    return attributes.entrySet().stream()
        .filter(entry -> entry.getValue().value != null || !entry.getValue().isOwn)
        .map(Map.Entry::getKey)
        .collect(Collectors.toUnmodifiableSet());
  }

  /// Spring sets each session bean that a request has used again, which does not make it the
  /// request's own. An enum constant is the same object wherever it comes from.
  @Override
  @SuppressWarnings("ReferenceEquality")
  public void setAttribute(String name, @Nullable Object value) {
    attributes.compute(
        name,
        (same, old) -> {
          if (old != null && value != null && value == old.value && !(value instanceof Enum)) {
            return old;
          }
          byte[] stored = old == null || (hasStartedOver && !old.isOwn) ? null : old.saved;
          return new Attribute(value, stored, true);
        });
  }

  @Override
  public void removeAttribute(String name) {
    setAttribute(name, null);
  }

  @Override
  public Instant getCreationTime() {
    return created;
  }

  /// Spring Session calls this when a request loads its session.
  @Override
  public void setLastAccessedTime(Instant time) {
    accessed = time;
    isBackdated = isExpired();
    repository.renewIfDue(this);
  }

  @Override
  public Instant getLastAccessedTime() {
    return accessed;
  }

  @Override
  public void setMaxInactiveInterval(Duration interval) {
    timeout = interval;
  }

  @Override
  public Duration getMaxInactiveInterval() {
    return timeout;
  }

  @Override
  public boolean isExpired() {
    return repository.hasEnded(lifetime());
  }
}
