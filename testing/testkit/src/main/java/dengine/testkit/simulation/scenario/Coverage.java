package dengine.testkit.simulation.scenario;

import java.util.Map;
import java.util.TreeMap;

/// Counts events, to show which rare code paths a simulation has exercised.
public final class Coverage {

  private final Map<String, Long> counts = new TreeMap<>();

  public void hit(String mark) {
    counts.merge(mark, 1L, Long::sum);
  }

  public void hitIf(boolean happened, String mark) {
    if (happened) {
      hit(mark);
    }
  }

  public void addAll(Map<String, Long> others) {
    others.forEach((mark, count) -> counts.merge(mark, count, Long::sum));
  }

  public Map<String, Long> counts() {
    return counts;
  }
}
