package dengine.engine.loop;

import dengine.engine.application.DivergenceListener;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tells each [DivergenceListener] about the members with a wrong state, even if it was added after
/// they turned out to be wrong, and notes when such members stop serving. Owned by the event loop,
/// except for [#checkpoint] and [#doubtedIndex].
final class Divergences {

  private final List<DivergenceListener> listeners = new CopyOnWriteArrayList<>();

  /// The last index at which each wrong member is known to have been right.
  private final Map<Integer, Long> wrong = new TreeMap<>();

  /// The members that may be serving wrong data right now.
  private final Set<Integer> serving = new HashSet<>();

  private volatile long doubtedIndex;

  void add(DivergenceListener listener) {
    listeners.add(listener);
    wrong.forEach(listener::diverged);
  }

  void checkpoint(long index) {
    listeners.forEach(listener -> listener.checkpoint(index));
  }

  void isWrong(int member, long agreedIndex) {
    wrong.put(member, agreedIndex);
    serving.add(member);
    listeners.forEach(listener -> listener.diverged(member, agreedIndex));
  }

  /// A member has said that its state is suspect or disputed, and keeps serving.
  void doubtsItself(int member) {
    serving.add(member);
  }

  /// All other members have left service, or are right again.
  void mayServeWrongData(Set<Integer> members, long appliedIndex) {
    if (serving.retainAll(members)) {
      doubtedIndex = Math.max(doubtedIndex, appliedIndex);
    }
  }

  /// See [dengine.engine.application.ServiceSupport#doubtedIndex].
  long doubtedIndex() {
    return doubtedIndex;
  }

  void isRight(int member, long appliedIndex) {
    if (wrong.remove(member) != null) {
      listeners.forEach(listener -> listener.recovered(member, appliedIndex));
    }
  }
}
