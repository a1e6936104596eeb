package dengine.archtest;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Finds what wrappers fail to forward. Nearly all methods of a state machine have a default, so a
/// wrapper that omits one still compiles.
final class Wrappers {

  private Wrappers() {}

  /// For each class that implements an interface and has a field of it, the methods that it leaves
  /// to their defaults although the wrapped object may override them.
  static Map<String, Set<String>> omissions(JavaClasses classes, Class<?> api) {
    Map<String, Set<String>> omitted = new TreeMap<>();
    for (JavaClass type : classes) {
      if (type.isAssignableTo(api)) {
        Class<?> wrapper = type.reflect();
        for (Field field : wrapper.getDeclaredFields()) {
          if (api.isAssignableFrom(field.getType()) && !field.isSynthetic()) {
            omitted
                .computeIfAbsent(wrapper.getSimpleName(), _ -> new TreeSet<>())
                .addAll(omissions(wrapper, field.getType()));
          }
        }
      }
    }
    return omitted;
  }

  private static List<String> omissions(Class<?> wrapper, Class<?> wrapped) {
    return Stream.of(wrapper.getMethods())
        .filter(Method::isDefault)
        .filter(method -> wrapped.isInterface() || isOverridden(method, wrapped))
        .map(method -> method.getName() + "/" + method.getParameterCount())
        .toList();
  }

  private static boolean isOverridden(Method method, Class<?> type) {
    try {
      return !type.getMethod(method.getName(), method.getParameterTypes()).equals(method);
    } catch (NoSuchMethodException ofAnotherInterface) {
      return false;
    }
  }
}
