package dengine.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.Document;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// `docs/configuration.md` has every setting, as [Settings] has it.
final class ConfigurationReferenceTest {

  private static final Document DOCUMENT =
      Document.of("docs/configuration.md", ConfigurationReferenceTest.class);

  @Test
  void theReferenceListsEverySettingAsTheServerKnowsIt() {
    Map<String, String> tables = new LinkedHashMap<>();
    for (Setting<?> setting : Settings.ALL) {
      tables.merge(
          section(setting),
          Document.head("key", "default", "permitted", "meaning") + row(setting),
          (before, unused) -> before + row(setting));
    }

    DOCUMENT.has("settings", tables);
  }

  @Test
  void everyVariableIsNamedByTheStatedRule() throws IOException {
    assertThat(Files.readString(DOCUMENT.path()))
        .contains(
            "write the full key in upper case, replace each dot with two underscores, and add the"
                + " prefix `DENGINE__`");

    for (Setting<?> setting : Settings.ALL) {
      String variable = "DENGINE__" + setting.key().toUpperCase(Locale.ROOT).replace(".", "__");
      List<ConfigProblem> problems = new ArrayList<>();

      assertThat(Environment.variable(setting.key())).isEqualTo(variable);
      assertThat(Environment.read(Map.of(variable, "1"), problems)).containsOnlyKeys(setting.key());
      assertThat(problems).isEmpty();
    }
  }

  @Test
  void whatTheProseSaysAboutASettingIsAboutOneThatThereIs() throws IOException {
    String prose =
        Files.readString(DOCUMENT.path()).replaceAll("(?s)<!-- generated: .*?<!-- end", "");

    assertThat(prose.split("`", -1))
        .filteredOn(word -> word.matches("(cluster|raft|storage|limits)\\.[a-z_.]+"))
        .isNotEmpty()
        .allSatisfy(key -> assertThat(Settings.named(key)).as(key).isPresent());
  }

  private static String section(Setting<?> setting) {
    return setting.key().substring(0, setting.key().indexOf('.'));
  }

  private static <T> String row(Setting<T> setting) {
    return Document.row(
        "`" + setting.key().substring(section(setting).length() + 1) + "`",
        setting.defaultValue().map(value -> "`" + setting.type().toml(value) + "`").orElse(""),
        permitted(setting.type()),
        setting.meaning());
  }

  // The example says how to write a value, which the text around the tables does once for all.
  private static String permitted(ValueType<?> valueType) {
    return valueType.permitted().replaceAll(", for example .*", "");
  }
}
