package dengine.chaos.coordination;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// What the checkers have judged, and what was wrong. For any number of threads, by its monitor.
final class Findings {

  /// Of each subject, so that one does not hide the others.
  private static final int MOST_VIOLATIONS = 20;

  /// What is judged.
  enum Subject {
    TRANSACTIONS,
    QUERIES,
    /// Queries at past revisions. Only nodes that keep a history answer them.
    PAST,
    WATCHES,
    LEASES,
    LOCKS
  }

  private final Map<Subject, Integer> judged = new EnumMap<>(Subject.class);
  private final Map<Subject, Integer> wrong = new EnumMap<>(Subject.class);
  private final List<String> violations = new ArrayList<>();

  /// Counts an answer that is judged, now or at the end.
  synchronized void count(Subject subject) {
    judged.merge(subject, 1, Integer::sum);
  }

  synchronized void require(Subject subject, boolean holds, Supplier<String> otherwise) {
    if (!holds && wrong.merge(subject, 1, Integer::sum) <= MOST_VIOLATIONS) {
      violations.add(subject + ": " + otherwise.get());
    }
  }

  /// The subjects that every cluster answers, and that have fewer answers than this.
  synchronized List<String> missing(int least) {
    return Stream.of(Subject.values())
        .filter(subject -> subject != Subject.PAST && judged.getOrDefault(subject, 0) < least)
        .map(subject -> "fewer than " + least + " answers about " + subject)
        .toList();
  }

  synchronized List<String> violations() {
    return List.copyOf(violations);
  }

  @Override
  public synchronized String toString() {
    return judged + (violations.isEmpty() ? ": valid" : ": not valid");
  }
}
