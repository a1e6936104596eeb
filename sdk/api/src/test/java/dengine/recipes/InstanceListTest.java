package dengine.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.KeyValue;
import dengine.recipes.CachedKeys.Difference;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class InstanceListTest {

  private final InstanceList list = new InstanceList("/s/");

  private static KeyValue key(String path, String address, long created) {
    return new KeyValue(Bytes.of("/s/" + path), Bytes.of(address), created, created, 1);
  }

  @Test
  void theListHasTheLatestRegistrationsAndIsNewOnlyIfItHasChanged() {
    Random random = new Random(1);
    Map<String, KeyValue> keys = new HashMap<>();
    List<ServiceInstance> before = list.update(new Difference(List.of(), List.of()));
    for (int revision = 1; revision < 3000; revision++) {
      List<ServiceInstance> copy = List.copyOf(before);
      Difference difference = new Difference(new ArrayList<>(), new ArrayList<>());
      for (int number : random.ints(0, 60).distinct().limit(1 + random.nextInt(5)).toArray()) {
        String path = number / 3 + List.of("", "/a", "/b").get(number % 3);
        KeyValue old = keys.remove(path);
        if (old != null) {
          difference.removed().add(old);
        }
        if (random.nextBoolean()) {
          long created = old == null ? 60L * revision + number : old.createRevision();
          keys.put(path, key(path, "" + random.nextInt(2), created));
          difference.added().add(keys.get(path));
        }
      }

      var now = list.update(difference);

      Map<String, ServiceInstance> expected = new TreeMap<>();
      keys.values().stream()
          .sorted(Comparator.comparingLong(KeyValue::createRevision))
          .map(it -> new ServiceInstance(it.key().text().split("/", -1)[2], it.text()))
          .forEach(it -> expected.put(it.name(), it));
      assertThat(now).isEqualTo(List.copyOf(expected.values()));
      assertThat(before).as("a list that a listener has kept").isEqualTo(copy);
      if (now.equals(before)) {
        assertThat(now).isSameAs(before);
      }
      before = now;
    }
  }
}
