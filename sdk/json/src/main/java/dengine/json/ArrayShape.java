package dengine.json;

import java.io.IOException;
import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An array, as a JSON array.
record ArrayShape(Class<?> componentType, Shape component) implements Shape {
  @Override
  public void write(Object value, JsonOutput out) throws IOException {
    int length = check(value, out.visit);
    out.open('[');
    for (int i = 0; i < length; i++) {
      out.value(component, Array.get(value, i));
    }
    out.close(']');
  }

  @Override
  public Object read(JsonInput in) throws IOException {
    List<@Nullable Object> items = new ArrayList<>();
    ReadBack.Items trial = in.isTrial ? new ReadBack.Items(in, items, null) : null;
    for (boolean more = in.open('[', ']'); more; more = in.more(']')) {
      items.add(in.value(component));
      ReadBack.Items.added(trial);
    }
    if (trial != null && trial.finish()) {
      return ReadBack.DROPPED;
    }
    Object array = Array.newInstance(componentType, items.size());
    for (int i = 0; i < items.size(); i++) {
      Array.set(array, i, items.get(i));
    }
    return array;
  }

  @Override
  public long digest(Object value, Digest digest) throws JsonException {
    int length = check(value, digest.visit);
    digest.visit.descend();
    long hash = 0;
    for (int i = 0; i < length && !digest.isExhausted(); i++) {
      hash = Digest.mix(hash, digest.element(component, Array.get(value, i)));
    }
    digest.visit.ascend();
    return Digest.mix('[', hash);
  }

  @Override
  public boolean isDefault(Object value) {
    return Array.getLength(value) == 0;
  }

  private static int check(Object array, Visit visit) throws JsonException {
    int length = Array.getLength(array);
    if (length > 0) {
      visit.mutable(array);
    }
    return length;
  }
}
