package dengine.archtest;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Each kind of break is reported. The "release" here is today's record with one line changed.
class ReleaseTest {
  enum Color {
    RED,
    GREEN
  }

  sealed interface Shape {
    record Circle() implements Shape {}

    record Square() implements Shape {}
  }

  interface Painter {
    void paint();
  }

  private static final List<Class<?>> TYPES = List.of(Color.class, Shape.class, Painter.class);
  private static final String GREEN = "case " + Color.class.getName() + " GREEN";

  private final Set<String> recorded = new TreeSet<>(Release.of(TYPES).lines());

  @Test
  void aNewEnumConstantIsReported() {
    recorded.remove(GREEN);

    assertThat(new Release(recorded).newCasesIn(TYPES)).containsExactly(GREEN);
  }

  @Test
  void aNewSubtypeOfASealedTypeIsReported() {
    String square = "case " + Shape.class.getName() + " " + Shape.Square.class.getName();
    recorded.remove(square);

    assertThat(new Release(recorded).newCasesIn(TYPES)).containsExactly(square);
  }

  @Test
  void aTypeThatWasReleasedAsOpenMayGainACase() {
    recorded.remove(GREEN);
    recorded.add("open " + Color.class.getName());

    assertThat(new Release(recorded).newCasesIn(TYPES)).isEmpty();
    assertThat(new Release(recorded).removedFrom(TYPES)).isEmpty();
  }

  @Test
  void aNewAbstractMethodIsReported() {
    String paint = "implement " + Painter.class.getName() + " paint() void";
    recorded.remove(paint);

    assertThat(new Release(recorded).newAbstractMethodsIn(TYPES)).containsExactly(paint);
  }

  @Test
  void aRemovedMethodIsReported() {
    String erase = "method " + Painter.class.getName() + " erase() void";
    recorded.add(erase);

    assertThat(new Release(recorded).removedFrom(TYPES)).containsExactly(erase);
  }
}
