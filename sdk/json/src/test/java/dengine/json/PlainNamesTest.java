package dengine.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/// Leading whitespace makes [RequestName] use the parser, and must not change its result.
final class PlainNamesTest {
  @Test
  void theShortcutAgreesWithTheParser() {
    for (String name :
        List.of("Put", "", "Größe", "a b", "a\\\"b", "a\tb", "x".repeat(100), "x".repeat(101))) {
      String json = "{\"" + name + "\":{}}";
      for (int end = 0; end <= json.length(); end++) {
        byte[] indented = (" " + json.substring(0, end)).getBytes(UTF_8);

        assertThat(RequestName.of(indented, 1)).as(json).isEqualTo(RequestName.of(indented));
      }
    }
  }
}
