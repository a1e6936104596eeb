package dengine.cli.output;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.gson.JsonParser;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

final class JsonTest {

  @Test
  void objectsKeepTheirOrderAndNullsOnOneLine() {
    var object =
        Json.object("z", null, "a", Arrays.asList(true, null, Json.object()), "m", List.of());

    assertThat(Json.of(object)).isEqualTo("{\"z\":null,\"a\":[true,null,{}],\"m\":[]}");
  }

  @Test
  void numbersKeepTheirForm() {
    assertThat(Json.of(List.of(7, Long.MAX_VALUE, Long.MIN_VALUE, 2.0, 0.25, 1.5e7, Double.NaN)))
        .isEqualTo("[7,9223372036854775807,-9223372036854775808,2.0,0.25,1.5E7,NaN]");
  }

  @Test
  void quotesLineBreaksAndTerminalEscapesAreEscapedInNamesAndValues() {
    String text = "\"\\\n\r\t\0\007\033[2J";
    String escaped = "\"\\\"\\\\\\n\\r\\t\\u0000\\u0007\\u001b[2J\"";

    assertThat(Json.of(Json.object(text, text))).isEqualTo("{" + escaped + ":" + escaped + "}");
  }

  @Test
  void backspaceFormFeedAndUnicodeLineSeparatorsAreEscaped() {
    assertThat(Json.of("\b\f\u2028\u2029")).isEqualTo("\"\\b\\f\\u2028\\u2029\"");
  }

  @Test
  void htmlAndNonAsciiCharactersAreNotEscaped() {
    String text = "</a>&='é日本😀";

    assertThat(Json.of(text)).isEqualTo('"' + text + '"');
  }

  @Test
  void everyCharacterSurvivesAndNoneBelowSpaceIsWrittenRaw() {
    StringBuilder all = new StringBuilder();
    for (int c = 0; c <= Character.MAX_VALUE; c++) {
      all.append((char) c);
    }

    String json = Json.of(all.toString());

    assertThat(json.chars().min()).hasValue(' ');
    assertThat(JsonParser.parseString(json).getAsString()).isEqualTo(all.toString());
  }

  @Test
  void otherTypesAreRejected() {
    assertThatIllegalArgumentException().isThrownBy(() -> Json.of(Duration.ZERO));
  }
}
