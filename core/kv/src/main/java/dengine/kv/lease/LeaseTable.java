package dengine.kv.lease;

import dengine.api.Bytes;
import dengine.api.InvalidRequestException;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.NotFoundException;
import dengine.api.lock.BargingLock;
import dengine.kv.dedup.DeduplicationCache;
import dengine.kv.dedup.Deduplicator;
import dengine.kv.encoding.StoredDeadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The key leases of a store, and the keys attached to each. A lease ends with the first entry
/// whose cluster time has reached its deadline, unless that entry has too many keys to remove
/// already.
///
/// The thread that applies entries writes it; any thread may read.
public final class LeaseTable {

  /// From this store version on, the permission to attach a key to a lease or to renew it is
  /// checked when the entry is applied.
  public static final int PERMISSIONS_VERSION = 4;

  /// Bytes of memory for a lease.
  public static final int LEASE_BYTES = 240;

  /// The memory overhead of each leased key, in bytes.
  private static final int KEY_BYTES = 96;

  /// Inspecting a lease with more keys than this omits the keys: every node would copy them while
  /// writes wait. [#status] has them.
  private static final int FEW_KEYS = 256;

  /// What a store does for its leases, at the revision of the entry that is being applied.
  public interface Keys {

    /// Removes a key.
    ///
    /// @param expired whether its lease was over, and not revoked
    void remove(Bytes key, boolean expired);
  }

  /// A lease as it is stored.
  ///
  /// @param ttl milliseconds from each renewal
  /// @param deadline cluster time at which it ends
  /// @param session the encoded deduplication cache; empty if the lease is not a client session
  public record Stored(long id, long ttl, long deadline, byte[] session) {

    private static final byte[] NONE = {};

    /// A lease that is not a client's session.
    public Stored(long id, long ttl, long deadline) {
      this(id, ttl, deadline, NONE);
    }

    /// Whether the session is well-formed.
    public boolean isValid() {
      return session.length == 0 || decodeSession() != null;
    }

    private @Nullable DeduplicationCache decodeSession() {
      return session.length == 0 ? null : DeduplicationCache.decode(session);
    }

    /// A part of [LeaseTable#digest]: the sum of these of all leases.
    public long digest() {
      DeduplicationCache known = decodeSession();
      return digest(id, ttl, deadline) + (known == null ? 0 : known.digest());
    }

    private static long digest(long id, long ttl, long deadline) {
      long mixed = (id * 0x9e3779b97f4a7c15L ^ ttl) * 0xff51afd7ed558ccdL ^ deadline;
      return (mixed ^ (mixed >>> 32)) * 0xc4ceb9fe1a85ec53L;
    }
  }

  /// Ordered by when they end.
  private static final class Lease implements Comparable<Lease> {
    /// Leases share their locks, because a lock takes about as much memory as a lease.
    private static final List<BargingLock> LOCKS =
        Stream.generate(BargingLock::new).limit(256).toList();

    final long id;
    final long ttl;

    /// Changed only while the lease is not in the order of deadlines.
    volatile long deadline;

    /// Guarded by [#guard].
    final NavigableSet<Bytes> keys = new TreeSet<>();

    /// Of a client's session. Other threads may only ask for their size.
    volatile @Nullable DeduplicationCache session;

    Lease(long id, long ttl, long deadline) {
      this.id = id;
      this.ttl = ttl;
      this.deadline = deadline;
    }

    BargingLock guard() {
      return LOCKS.get(Math.floorMod(id, LOCKS.size()));
    }

    @Override
    public int compareTo(Lease other) {
      int earlier = Long.compare(deadline, other.deadline);
      return earlier != 0 ? earlier : Long.compare(id, other.id);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return this == other;
    }

    @Override
    public int hashCode() {
      return Long.hashCode(id);
    }

    List<Bytes> sortedKeys() {
      try (var held = guard().hold()) {
        return new ArrayList<>(keys);
      }
    }

    @Nullable Bytes firstKey(Bytes from) {
      try (var held = guard().hold()) {
        return keys.ceiling(from);
      }
    }

    LeaseStatus status(long time, boolean withKeys) {
      return new LeaseStatus(
          id,
          Duration.ofMillis(ttl),
          Duration.ofMillis(Math.max(0, deadline - time)),
          withKeys ? sortedKeys() : List.of());
    }

    Stored stored() {
      DeduplicationCache known = session;
      return known == null
          ? new Stored(id, ttl, deadline)
          : new Stored(id, ttl, deadline, known.encode());
    }

    boolean isOpenTo(long owner) {
      DeduplicationCache known = session;
      return known == null || known.owner() == owner;
    }

    int keyCount() {
      try (var held = guard().hold()) {
        return keys.size();
      }
    }

    boolean isOnlyASession() {
      try (var held = guard().hold()) {
        return session != null && keys.isEmpty();
      }
    }

    long digest() {
      return Stored.digest(id, ttl, deadline);
    }
  }

  private final Map<Long, Lease> leases = new ConcurrentHashMap<>();

  /// In the order in which they end.
  private final TreeSet<Lease> order = new TreeSet<>();

  /// The leases that have changed since [#takeChanges], for a store on disk.
  private final Set<Long> changes = new HashSet<>();

  private final Deduplicator deduplicator = new Deduplicator();
  private final boolean tracksChanges;
  private long digest;

  /// Bytes that the keys take.
  private long keyBytes;

  /// Term of the last entry; 0 if it is not known.
  private long term;

  /// No leases.
  ///
  /// @param tracksChanges whether the store takes them by [#takeChanges]
  public LeaseTable(boolean tracksChanges) {
    this.tracksChanges = tracksChanges;
  }

  /// Cluster time at which the next lease ends, [Long#MAX_VALUE] if there is none.
  public long earliest() {
    return order.isEmpty() ? Long.MAX_VALUE : order.first().deadline;
  }

  /// A digest of all leases; 0 if there are none.
  public long digest() {
    return digest + deduplicator.digest();
  }

  /// Computes [#digest] from scratch.
  public static long digestOf(Collection<Stored> leases) {
    return leases.stream().mapToLong(Stored::digest).sum();
  }

  /// Bytes of memory that the leases take, roughly.
  public long bytes() {
    return LEASE_BYTES * (long) order.size() + keyBytes + deduplicator.bytes();
  }

  /// Bytes of memory that a key takes here if it is attached to a lease.
  public static long bytesOf(int keyLength) {
    return (long) KEY_BYTES + keyLength;
  }

  /// Number of leases.
  public int size() {
    return leases.size();
  }

  /// Starts an entry. A new leader's first entry resets every lease to its full TTL, because none
  /// could be renewed while there was no leader.
  public void begin(long entryTerm, long time) {
    if (entryTerm != term) {
      if (term != 0 && !order.isEmpty()) {
        for (Lease lease : List.copyOf(order)) {
          move(lease, Math.max(lease.deadline, time + lease.ttl));
        }
      }
      term = entryTerm;
    }
  }

  /// Continues after an entry of this term; 0 if it is not known.
  public void continueAfter(long entryTerm) {
    term = entryTerm;
  }

  /// Removes expired leases, the earliest deadline first.
  ///
  /// @param maxKeys number of keys after which no further lease ends; one may end in any case
  public void expire(long time, int maxKeys, Keys store) {
    int removed = 0;
    while (removed < maxKeys && earliest() <= time) {
      Lease first = order.first();
      removed += 1 + end(first, true, store);
    }
  }

  private int end(Lease lease, boolean expired, Keys store) {
    order.remove(lease);
    leases.remove(lease.id);
    digest -= lease.digest();
    changed(lease.id);
    DeduplicationCache session = lease.session;
    if (session != null) {
      deduplicator.remove(session);
    }
    List<Bytes> keys = lease.sortedKeys();
    for (Bytes key : keys) {
      keyBytes -= bytesOf(key.length());
      store.remove(key, expired);
    }
    return keys.size();
  }

  /// Applies a request.
  ///
  /// @return a list of [LeaseStatus], or an exception for the caller
  public Object apply(LeaseRequest request, long time, Keys store) {
    return switch (request) {
      case LeaseRequest.Grant(long id, Duration ttl) -> grant(id, ttl.toMillis(), time, store);
      case LeaseRequest.Renew(List<Long> ids) ->
          ids.stream().map(id -> renew(id, time, store)).toList();
      case LeaseRequest.Revoke(long id) -> {
        Lease lease = live(id, time, store);
        if (lease == null) {
          yield NotFoundException.lease(id);
        }
        int unused = end(lease, false, store);
        yield List.of();
      }
      case LeaseRequest.Inspect(long id, var unusedWithKeys) -> {
        Lease lease = live(id, time, store);
        yield lease == null ? List.of() : List.of(lease.status(time, lease.keyCount() <= FEW_KEYS));
      }
      case LeaseRequest.ListAll unused -> list(time);
    };
  }

  /// Finds the session of a deduplicated write. The first write turns a lease into its user's
  /// session. Each write leaves the lease at least half of its TTL.
  ///
  /// @param mayRenewKeys false to leave the deadline alone if the lease has keys
  /// @return null if the lease has ended, or is the session of another user
  public @Nullable DeduplicationCache session(
      long id, long owner, boolean mayRenewKeys, long time, Keys store) {
    Lease lease = live(id, time, store);
    // Whoever could use the numbers of another user would have those writes acknowledged, and lost.
    if (lease == null || !lease.isOpenTo(owner)) {
      return null;
    }
    if (lease.deadline - time < lease.ttl / 2 && (mayRenewKeys || lease.keyCount() == 0)) {
      move(lease, time + lease.ttl);
    }
    changed(id);
    DeduplicationCache session = lease.session;
    if (session == null) {
      session = new DeduplicationCache(owner);
      deduplicator.add(session);
      lease.session = session;
    }
    return session;
  }

  /// Applies the writes of this table's sessions.
  public Deduplicator deduplicator() {
    return deduplicator;
  }

  /// The maximum number of bytes by which a write enlarges its session. Any thread.
  public long growthOfSession(long id, long unacknowledged) {
    Lease lease = leases.get(id);
    if (lease == null) {
      return 0;
    }
    DeduplicationCache session = lease.session;
    long current = session == null ? 0 : session.bytes();
    return Math.max(0, DeduplicationCache.bytesFor(unacknowledged) - current);
  }

  private Object grant(long id, long ttl, long time, Keys store) {
    if (live(id, time, store) != null) {
      return new InvalidRequestException(
          LeaseRequest.Grant.inUse(id) + ": renew it, or choose another id");
    }
    Lease lease = new Lease(id, ttl, time + ttl);
    add(lease);
    changed(id);
    return List.of(lease.status(time, false));
  }

  private void add(Lease lease) {
    leases.put(lease.id, lease);
    order.add(lease);
    digest += lease.digest();
  }

  private LeaseStatus renew(long id, long time, Keys store) {
    Lease lease = live(id, time, store);
    if (lease == null) {
      return new LeaseStatus(id, Duration.ZERO, Duration.ZERO, List.of());
    }
    move(lease, time + lease.ttl);
    return lease.status(time, false);
  }

  private void move(Lease lease, long deadline) {
    if (deadline != lease.deadline) {
      order.remove(lease);
      digest -= lease.digest();
      lease.deadline = deadline;
      order.add(lease);
      digest += lease.digest();
      changed(lease.id);
    }
  }

  /// The lease if it is not over. If it is, and was left because of the keys of others, it ends
  /// now: no command sees a lease that is over.
  private @Nullable Lease live(long id, long time, Keys store) {
    Lease lease = leases.get(id);
    if (lease != null && lease.deadline <= time) {
      int unused = end(lease, true, store);
      return null;
    }
    return lease;
  }

  /// Whether the lease exists, even if it has expired.
  public boolean has(long id) {
    return leases.containsKey(id);
  }

  /// Whether there is such a lease, for a key that is to be attached to it.
  public boolean has(long id, long time, Keys store) {
    return live(id, time, store) != null;
  }

  /// A key was written: its deadline was `before`, and is `now`. See [StoredDeadline].
  public void written(long before, long now, Bytes key) {
    if (before == now) {
      return;
    }
    removed(before, key);
    Lease lease = leaseOf(now);
    if (lease != null) {
      try (var held = lease.guard().hold()) {
        if (lease.keys.add(key)) {
          keyBytes += bytesOf(key.length());
        }
      }
    }
  }

  private @Nullable Lease leaseOf(long deadline) {
    return StoredDeadline.isLease(deadline) ? leases.get(StoredDeadline.lease(deadline)) : null;
  }

  /// A key was removed whose deadline was `before`.
  public void removed(long before, Bytes key) {
    Lease lease = leaseOf(before);
    if (lease != null) {
      try (var held = lease.guard().hold()) {
        if (lease.keys.remove(key)) {
          keyBytes -= bytesOf(key.length());
        }
      }
    }
  }

  /// Adds a lease from a snapshot, or from the store's disk.
  public void load(Stored stored) {
    Lease lease = new Lease(stored.id, stored.ttl, stored.deadline);
    DeduplicationCache session = stored.decodeSession();
    if (session != null) {
      deduplicator.add(session);
      lease.session = session;
    }
    add(lease);
  }

  /// All leases as they are now, in ascending order of their numbers. For the applying thread.
  public List<Stored> stored() {
    List<Stored> all = new ArrayList<>(leases.size());
    leases.values().forEach(one -> all.add(one.stored()));
    all.sort(Comparator.comparingLong(Stored::id));
    return all;
  }

  private void changed(long id) {
    if (tracksChanges) {
      changes.add(id);
    }
  }

  /// The leases that have changed since the last call, by number; null for those that have ended.
  public Map<Long, @Nullable Stored> takeChanges() {
    Map<Long, @Nullable Stored> taken = new HashMap<>();
    for (long id : changes) {
      Lease lease = leases.get(id);
      taken.put(id, lease == null ? null : lease.stored());
    }
    changes.clear();
    return taken;
  }

  /// All leases but the sessions of clients, without their keys. Any thread.
  ///
  /// @param time the current cluster time
  public List<LeaseStatus> list(long time) {
    return leases.values().stream()
        .filter(lease -> !lease.isOnlyASession())
        .map(lease -> lease.status(time, false))
        .sorted(Comparator.comparingLong(LeaseStatus::id))
        .toList();
  }

  /// Milliseconds until a lease ends, 1 if it is over but not removed yet; 0 if there is none. Any
  /// thread.
  ///
  /// @param time the current cluster time
  public long timeLeft(long id, long time) {
    Lease lease = leases.get(id);
    return lease == null ? 0 : Math.max(1, lease.deadline - time);
  }

  /// A lease's TTL and deadline. Any thread.
  public Optional<Stored> times(long id) {
    return Optional.ofNullable(leases.get(id)).map(it -> new Stored(id, it.ttl, it.deadline));
  }

  /// Number of the keys of a lease; 0 if there is none. Any thread.
  public int keysOf(long id) {
    Lease lease = leases.get(id);
    return lease == null ? 0 : lease.keyCount();
  }

  /// The first key of a lease that is not before `from`. Any thread.
  public Optional<Bytes> firstKey(long id, Bytes from) {
    return Optional.ofNullable(leases.get(id)).map(lease -> lease.firstKey(from));
  }

  /// A lease with its keys. Any thread.
  ///
  /// @param time the current cluster time
  public Optional<LeaseStatus> status(long id, long time) {
    return Optional.ofNullable(leases.get(id)).map(lease -> lease.status(time, true));
  }
}
