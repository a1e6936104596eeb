package dengine.bench.postgres;

import dengine.api.ReadPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// What the threads of an application do with a [Site]. Each makes one blocking call at a time.
record SiteLoad(Work work, Callers callers, ReadPolicy policy) {

  enum Work {
    /// Reads one article by its key.
    POINT,
    /// Reads an author's latest articles from an index.
    PAGE,
    /// Changes an article and its index entry, and counts that in a second table.
    COMMAND,
    /// 60% points, 30% pages and 10% commands.
    MIXED,
    /// Counts half of the articles.
    COUNT,
    /// Skips half of the articles, and reads the next one.
    SKIP,
    /// Consumes a backlog of events. PostgreSQL has no equivalent.
    CONSUMER
  }

  enum Callers {
    LEADER(1),
    FOLLOWER(1),
    /// The threads are divided among the nodes.
    ALL(48);

    final int threads;

    Callers(int threads) {
      this.threads = threads;
    }
  }

  /// Finds the load whose [#toString] is `name`.
  static Optional<SiteLoad> named(String name) {
    List<SiteLoad> loads = new ArrayList<>();
    for (Work work : Work.values()) {
      for (Callers callers : Callers.values()) {
        for (ReadPolicy policy : ReadPolicy.values()) {
          if (work != Work.CONSUMER || callers == Callers.LEADER) {
            loads.add(new SiteLoad(work, callers, policy));
          }
        }
      }
    }
    return loads.stream().filter(load -> load.toString().equals(name)).findFirst();
  }

  @Override
  public String toString() {
    String suffix = policy == ReadPolicy.LINEARIZABLE ? "" : "-" + policy;
    return (work + "-" + callers + suffix).toLowerCase(Locale.ROOT);
  }
}
