package dengine.archtest;

import com.tngtech.archunit.core.domain.JavaClass;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/// Finds files that depend on each other in a loop which leaves their package: Tarjan's strongly
/// connected components.
///
/// A module's root package holds its entry point and the plain data that the packages below it
/// share, so arrows between two packages may run both ways; the files on them must not.
final class Loops {

  private final Map<JavaClass, TreeSet<JavaClass>> uses = new TreeMap<>(Loops::byName);
  private final Map<JavaClass, Integer> order = new HashMap<>();
  private final Map<JavaClass, Integer> lowest = new HashMap<>();
  private final Deque<JavaClass> open = new ArrayDeque<>();
  private final List<List<JavaClass>> found = new ArrayList<>();

  private Loops(Collection<JavaClass> classes) {
    for (JavaClass type : classes) {
      TreeSet<JavaClass> targets =
          uses.computeIfAbsent(file(type), _ -> new TreeSet<>(Loops::byName));
      type.getDirectDependenciesFromSelf().stream()
          .map(dependency -> file(dependency.getTargetClass()))
          .filter(classes::contains)
          .forEach(targets::add);
    }
    uses.keySet().stream().filter(type -> !order.containsKey(type)).forEach(this::visit);
  }

  /// Each loop once, as the files on it.
  static List<List<JavaClass>> across(Collection<JavaClass> classes) {
    return new Loops(classes).found;
  }

  private int visit(JavaClass type) {
    int place = order.size();
    order.put(type, place);
    lowest.put(type, place);
    open.push(type);
    for (JavaClass used : uses.getOrDefault(type, new TreeSet<>(Loops::byName))) {
      if (!order.containsKey(used)) {
        lowest.merge(type, visit(used), Math::min);
      } else if (open.contains(used)) {
        lowest.merge(type, order.get(used), Math::min);
      }
    }
    if (lowest.get(type) == place) {
      close(type);
    }
    return lowest.get(type);
  }

  private void close(JavaClass first) {
    List<JavaClass> loop = new ArrayList<>();
    JavaClass last;
    do {
      last = open.pop();
      loop.add(last);
    } while (!last.equals(first));
    if (loop.stream().map(JavaClass::getPackageName).distinct().count() > 1) {
      found.add(loop);
    }
  }

  private static JavaClass file(JavaClass type) {
    JavaClass outermost = type.getBaseComponentType();
    while (outermost.getEnclosingClass().isPresent()) {
      outermost = outermost.getEnclosingClass().get();
    }
    return outermost;
  }

  private static int byName(JavaClass one, JavaClass other) {
    return one.getName().compareTo(other.getName());
  }
}
