package dengine.machine.session;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Records which commands of each submitting process have been applied. This is replicated state,
/// owned by the thread that applies, or by the runner of a service with tables.
///
/// A session begins with its first command, and the least recently used one is evicted if needed.
/// Eviction cannot let a late copy through: an earlier copy was applied after [Ticket#since], so
/// it can only have been forgotten if a session that was used after that index has been evicted.
public final class SessionTable {

  private static final class Session {
    /// The value of `evictedUpTo` when this session began.
    final long horizon;

    long lastUsed;

    /// All lower numbers have been applied or given up.
    long next;

    /// The highest number whose command had no effect. Neither [#digest] nor [#writeSession] has
    /// it, because earlier releases do not keep it.
    long declined;

    /// The applied numbers above `next`; fewer than [Ticket#MAX_LOCAL_PENDING].
    final TreeSet<Long> ahead = new TreeSet<>();

    Session(long horizon) {
      this.horizon = horizon;
    }

    boolean add(long number, long oldestPending) {
      if (oldestPending > next) {
        next = oldestPending;
        ahead.headSet(next).clear();
      }
      if (number == next && ahead.isEmpty()) {
        next++;
        return true;
      }
      boolean first = number >= next && ahead.add(number);
      while (ahead.remove(next)) {
        next++;
      }
      return first;
    }
  }

  private final int maxSessions;
  private final LongConsumer onEviction;
  private final TreeMap<Long, Session> sessions = new TreeMap<>();

  /// The ids of the sessions, least recently used first.
  private final LinkedHashSet<Long> recency = new LinkedHashSet<>();

  /// The last session in [#recency], if known. Consecutive commands often share it.
  private @Nullable Session newest;

  private long newestId;

  /// The last index at which any evicted session was used.
  private long evictedUpTo;

  SessionTable(int maxSessions) {
    this(maxSessions, 0, evicted -> {});
  }

  /// Creates a table whose sessions are stored one by one.
  ///
  /// @param onEviction gets the id of each session that is evicted
  public SessionTable(int maxSessions, long evictedUpTo, LongConsumer onEviction) {
    this.maxSessions = maxSessions;
    this.evictedUpTo = evictedUpTo;
    this.onEviction = onEviction;
  }

  /// The last index at which any evicted session was used.
  public long evictedUpTo() {
    return evictedUpTo;
  }

  /// What [#admit] would decide, without recording it.
  public Verdict check(Ticket command) {
    Session session = sessions.get(command.caller());
    if (command.since() < (session == null ? evictedUpTo : session.horizon)) {
      return Verdict.EXPIRED;
    }
    return session != null
            && (command.number() < session.next || session.ahead.contains(command.number()))
        ? Verdict.DUPLICATE
        : Verdict.FIRST;
  }

  /// Decides about the command at this index, and records it.
  public Verdict admit(Ticket command, long index) {
    boolean sameAsLast = newest != null && newestId == command.caller();
    Session session = sameAsLast ? newest : sessions.get(command.caller());
    if (command.since() < (session == null ? evictedUpTo : session.horizon)) {
      return Verdict.EXPIRED;
    }
    if (session == null) {
      session = new Session(evictedUpTo);
      if (sessions.size() >= maxSessions) {
        evictOldest();
      }
      sessions.put(command.caller(), session);
    }
    session.lastUsed = index;
    if (!sameAsLast) {
      newest = session;
      newestId = command.caller();
      recency.addLast(command.caller());
    }
    return session.add(command.number(), command.oldestPending())
        ? Verdict.FIRST
        : Verdict.DUPLICATE;
  }

  /// Records that a command of a known caller had no effect.
  public void setDeclined(long caller, long number) {
    Session session = sessions.get(caller);
    if (session != null) {
      session.declined = Math.max(session.declined, number);
    }
  }

  /// The commands of a caller above this number have all had their effect, if they have run.
  public long lastDeclined(long caller) {
    Session session = sessions.get(caller);
    return session == null ? 0 : session.declined;
  }

  /// Forgets the session that was used least recently. There must be one.
  public void evictOldest() {
    long evicted = recency.removeFirst();
    evictedUpTo = Objects.requireNonNull(sessions.remove(evicted)).lastUsed;
    newest = null;
    onEviction.accept(evicted);
  }

  public int size() {
    return sessions.size();
  }

  void clear() {
    recency.clear();
    newest = null;
    sessions.clear();
    evictedUpTo = 0;
  }

  /// A hash of the table. It takes time in proportion to the number of sessions.
  long digest() {
    long hash = evictedUpTo;
    for (Map.Entry<Long, Session> entry : sessions.entrySet()) {
      Session session = entry.getValue();
      long[] fields = {
        entry.getKey(), session.horizon, session.lastUsed, session.next, session.ahead.size()
      };
      for (long field : fields) {
        hash = Long.rotateLeft(hash ^ field, 29) * 0x9e3779b97f4a7c15L;
      }
    }
    return hash;
  }

  /// Writes `evictedUpTo:8 count:4`, and for each session `id:8` and what [#writeSession] writes.
  void write(DataOutputStream out) throws IOException {
    out.writeLong(evictedUpTo);
    out.writeInt(sessions.size());
    for (long id : sessions.keySet()) {
      out.writeLong(id);
      writeSession(id, out);
    }
  }

  /// Writes `horizon:8 lastUsed:8 next:8 count:4 number:8...`.
  public void writeSession(long id, DataOutputStream out) throws IOException {
    Session session = Objects.requireNonNull(sessions.get(id));
    out.writeLong(session.horizon);
    out.writeLong(session.lastUsed);
    out.writeLong(session.next);
    out.writeInt(session.ahead.size());
    for (long number : session.ahead) {
      out.writeLong(number);
    }
  }

  /// Replaces the table with one that [#write] wrote.
  public void read(DataInputStream in) throws IOException {
    clear();
    evictedUpTo = in.readLong();
    for (int count = in.readInt(); count > 0; count--) {
      var unused = readSession(in.readLong(), in);
    }
    sortByLastUse();
  }

  /// Adds or replaces a session, and returns the index of its last use. Call [#sortByLastUse] after
  /// the last one.
  public long readSession(long id, DataInputStream in) throws IOException {
    Session session = new Session(in.readLong());
    session.lastUsed = in.readLong();
    session.next = in.readLong();
    for (int numbers = in.readInt(); numbers > 0; numbers--) {
      session.ahead.add(in.readLong());
    }
    sessions.put(id, session);
    return session.lastUsed;
  }

  /// Skips what [#writeSession] wrote.
  public static void skipSession(DataInputStream in) throws IOException {
    in.skipNBytes(3L * Long.BYTES);
    in.skipNBytes((long) in.readInt() * Long.BYTES);
  }

  /// Restores the order of eviction.
  public void sortByLastUse() {
    sessions.entrySet().stream()
        .sorted(Comparator.comparingLong(entry -> entry.getValue().lastUsed))
        .forEach(entry -> recency.add(entry.getKey()));
  }
}
