package dengine.recipes;

import dengine.api.KeyValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// The instances of a service, derived from its keys. An update copies their list once if it
/// changes any of them, and not at all for renewals. Not thread-safe.
final class InstanceList implements PrefixCache.Summary<List<ServiceInstance>> {

  private static final Comparator<ServiceInstance> BY_NAME =
      Comparator.comparing(ServiceInstance::name);

  private final String prefix;

  /// The registrations of each instance, oldest first.
  private final Map<String, NavigableSet<KeyValue>> registrations = new HashMap<>();

  /// Sorted by name. It is replaced instead of changed, because listeners may keep it.
  private List<ServiceInstance> instances = List.of();

  InstanceList(String prefix) {
    this.prefix = prefix;
  }

  @Override
  public List<ServiceInstance> update(CachedKeys.Difference difference) {
    Map<String, NavigableSet<KeyValue>> touched = new TreeMap<>();
    for (KeyValue key : difference.removed()) {
      registrations(key, touched).remove(key);
    }
    for (KeyValue key : difference.added()) {
      registrations(key, touched).add(key);
    }
    merge(touched);
    return instances;
  }

  /// The registrations of a key's instance, which is noted in `touched`.
  private NavigableSet<KeyValue> registrations(
      KeyValue key, Map<String, NavigableSet<KeyValue>> touched) {
    String below = key.key().text().substring(prefix.length());
    int end = below.indexOf('/');
    String name = RecipeKeys.name(end < 0 ? below : below.substring(0, end));
    NavigableSet<KeyValue> keys =
        registrations.computeIfAbsent(name, unused -> new TreeSet<>(WaitingLine.OLDEST_FIRST));
    touched.put(name, keys);
    return keys;
  }

  /// @param touched in ascending order of names
  private void merge(Map<String, NavigableSet<KeyValue>> touched) {
    ArrayList<ServiceInstance> merged = new ArrayList<>();
    int copied = 0;
    for (var each : touched.entrySet()) {
      NavigableSet<KeyValue> keys = each.getValue();
      var latest = new ServiceInstance(each.getKey(), keys.isEmpty() ? "" : keys.last().text());
      int index = Collections.binarySearch(instances, latest, BY_NAME);
      if (index >= 0 && !keys.isEmpty() && instances.get(index).equals(latest)) {
        continue;
      }
      int position = index < 0 ? -index - 1 : index;
      merged.ensureCapacity(instances.size() + touched.size());
      merged.addAll(instances.subList(copied, position));
      copied = index < 0 ? position : position + 1;
      if (keys.isEmpty()) {
        registrations.remove(each.getKey());
      } else {
        merged.add(latest);
      }
    }
    if (copied > 0 || !merged.isEmpty()) {
      merged.addAll(instances.subList(copied, instances.size()));
      instances = Collections.unmodifiableList(merged);
    }
  }
}
