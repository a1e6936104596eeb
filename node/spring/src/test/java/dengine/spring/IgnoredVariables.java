package dengine.spring;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;

/// Finds out which variables the starter warns about.
final class IgnoredVariables {

  private IgnoredVariables() {}

  /// The names in the `variable-ignored` events that a class logs during the action.
  static List<String> loggedBy(Class<?> source, Runnable action) {
    List<String> names = new CopyOnWriteArrayList<>();
    Logger logger = Logger.getLogger(source.getName());
    logger.setFilter(
        line -> {
          if (line.getMessage().startsWith("event=variable-ignored variable={0}")) {
            names.addAll(List.of(line.getParameters()[0].toString().split(",", -1)));
          }
          return true;
        });
    try {
      action.run();
    } finally {
      logger.setFilter(null);
    }
    return names;
  }
}
