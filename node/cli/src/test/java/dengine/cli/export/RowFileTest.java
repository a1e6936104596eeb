package dengine.cli.export;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.proto.v1.RowChange;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RowFileTest {
  private static final String ROW =
      "{'table':'t','key':9007199254740993,'value':['é',1.10,'\\ud800']}";

  @TempDir Path directory;

  private List<RowChange> read(String text, Charset charset, String table) throws IOException {
    Path file = Files.writeString(directory.resolve("f"), text.replace('\'', '"'), charset);
    List<RowChange> rows = new ArrayList<>();
    new RowFile(file, "f", table).forEach((row, _) -> rows.add(row));
    return rows;
  }

  @Test
  void filesAsPeopleSaveThemKeepEveryDigitAndCharacter() throws IOException {
    RowChange row =
        RowChange.newBuilder()
            .setTable("t")
            .setKey("9007199254740993")
            .setValue("[\"é\",1.10,\"\\ud800\"]")
            .build();
    String reordered =
        ROW.replace("'table':'t'", "'conversions':null").replace("}", ",'table':'t'}");

    for (String text :
        List.of(
            "\uFEFF" + ROW + "\r\n\r\n" + reordered,
            ("[" + ROW + "," + ROW + "]").replace(",", ",\n  "))) {
      assertThat(read(text, StandardCharsets.UTF_8, null)).containsExactly(row, row);
      assertThat(read(text, StandardCharsets.UTF_16, null)).containsExactly(row, row);
    }
  }

  @Test
  void aChosenTableSelectsRowsAndCompletesThoseWithoutOne() throws IOException {
    assertThat(read(ROW + "{'key':1,'value':2,'conversions':0}", StandardCharsets.UTF_8, "u"))
        .containsExactly(
            RowChange.newBuilder()
                .setTable("u")
                .setKey("1")
                .setValue("2")
                .setConversions(0)
                .build());
  }

  @Test
  void aFlatFileIsRejectedWithOnlyTheMissingOptions() {
    for (String flat : List.of("id,text\n1,a\n", "{'id':1}")) {
      assertThatThrownBy(() -> read(flat, StandardCharsets.UTF_8, "t"))
          .hasMessageContaining("pass --key-columns");
      assertThatThrownBy(() -> read(flat, StandardCharsets.UTF_8, null))
          .hasMessageContaining("pass --table and --key-columns");
    }
  }

  @Test
  void anErrorNamesTheLineOnWhichTheRowStarts() {
    Map.of(
            "{'table':'t','key':1}",
            "line 2: value is missing",
            "{'table':'t','value':1}",
            "line 2: key is missing",
            "{'key':1,'value':1}",
            "line 2: table is missing",
            "{'value':1,'value':2}",
            "line 2: value appears twice",
            "{'value':'wrapped\ntext'}",
            "lines 2 to 3: the line ends",
            "{'values':1}",
            "line 2: unknown field \"values\"",
            "{'table':'t','key':1,'value':12",
            "line 2: the input ends",
            "{'table':'t',\n" + ROW,
            "lines 2 to 3: not valid JSON")
        .forEach(
            (line, message) ->
                assertThatThrownBy(() -> read(ROW + "\n" + line, StandardCharsets.UTF_8, null))
                    .hasMessageContaining(message));
  }
}
