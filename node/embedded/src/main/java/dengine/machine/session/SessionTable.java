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
import org.jspecify.annotations.Nullable;

/// Records which commands of each submitting process have been applied. This is replicated state,
/// owned by the thread that applies.
///
/// A session begins with its first command, and the least recently used one is evicted if needed.
/// Eviction cannot let a late copy through: an earlier copy was applied after [Envelope#since], so
/// it can only have been forgotten if a session that was used after that index has been evicted.
final class SessionTable {

  private static final class Session {
    /// The value of `evictedUpTo` when this session began.
    final long horizon;

    long lastUsed;

    /// All lower numbers have been applied or given up.
    long next;

    /// The applied numbers above `next`; fewer than [Submitter#MAX_PENDING].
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
  private final TreeMap<Long, Session> sessions = new TreeMap<>();

  /// The ids of the sessions, least recently used first.
  private final LinkedHashSet<Long> recency = new LinkedHashSet<>();

  /// The last session in [#recency], if known. Consecutive commands often share it.
  private @Nullable Session newest;

  private long newestId;

  /// The last index at which any evicted session was used.
  private long evictedUpTo;

  SessionTable(int maxSessions) {
    this.maxSessions = maxSessions;
  }

  /// Decides about the command at this index, and records it.
  Verdict admit(Envelope command, long index) {
    boolean sameAsLast = newest != null && newestId == command.session();
    Session session = sameAsLast ? newest : sessions.get(command.session());
    if (command.since() < (session == null ? evictedUpTo : session.horizon)) {
      return Verdict.EXPIRED;
    }
    if (session == null) {
      session = new Session(evictedUpTo);
      freeCapacity();
      sessions.put(command.session(), session);
    }
    session.lastUsed = index;
    if (!sameAsLast) {
      newest = session;
      newestId = command.session();
      recency.addLast(command.session());
    }
    return session.add(command.number(), command.oldestPending())
        ? Verdict.FIRST
        : Verdict.DUPLICATE;
  }

  private void freeCapacity() {
    if (sessions.size() >= maxSessions) {
      evictedUpTo = Objects.requireNonNull(sessions.remove(recency.removeFirst())).lastUsed;
    }
  }

  int size() {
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

  /// Writes `evictedUpTo:8 count:4`, and for each session `id:8 horizon:8 lastUsed:8 next:8 count:4
  /// number:8...`.
  void write(DataOutputStream out) throws IOException {
    out.writeLong(evictedUpTo);
    out.writeInt(sessions.size());
    for (Map.Entry<Long, Session> entry : sessions.entrySet()) {
      Session session = entry.getValue();
      out.writeLong(entry.getKey());
      out.writeLong(session.horizon);
      out.writeLong(session.lastUsed);
      out.writeLong(session.next);
      out.writeInt(session.ahead.size());
      for (long number : session.ahead) {
        out.writeLong(number);
      }
    }
  }

  /// Replaces the table with one that [#write] wrote.
  void read(DataInputStream in) throws IOException {
    clear();
    evictedUpTo = in.readLong();
    for (int count = in.readInt(); count > 0; count--) {
      long id = in.readLong();
      Session session = new Session(in.readLong());
      session.lastUsed = in.readLong();
      session.next = in.readLong();
      for (int numbers = in.readInt(); numbers > 0; numbers--) {
        session.ahead.add(in.readLong());
      }
      sessions.put(id, session);
    }
    sessions.entrySet().stream()
        .sorted(Comparator.comparingLong(entry -> entry.getValue().lastUsed))
        .forEach(entry -> recency.add(entry.getKey()));
  }
}
