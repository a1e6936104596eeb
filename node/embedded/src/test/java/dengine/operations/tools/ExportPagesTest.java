package dengine.operations.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.kv.StateOutput;
import dengine.kv.rows.RowSpace;
import dengine.proto.v1.RowPage;
import dengine.proto.v1.ServiceInfo;
import dengine.proto.v1.ServiceStatus;
import dengine.tables.browse.BackupRows;
import dengine.tables.browse.TableBrowser;
import dengine.tables.schema.Schema;
import dengine.tables.state.Keys;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// States that a running cluster passes through too quickly to observe.
final class ExportPagesTest {
  private static final Schema CONVERTED =
      new Schema(
          List.of(
              new Schema.Element(1, "motto", "cell"),
              new Schema.Element(1, "motto#0", "Long"),
              new Schema.Element(2, "motto#1", "String")));

  private static BackupRows backup(Schema schema) throws IOException {
    Map<byte[], byte[]> rows = new TreeMap<>(Keys.ORDER);
    rows.put(Keys.of(Keys.SCHEMA), schema.encode());
    rows.put(Keys.rowsOf("motto"), new byte[] {0, '7'});
    rows.put(Keys.sizeOf("old"), ByteBuffer.allocate(Long.BYTES).putLong(1).array());
    rows.put(Keys.after(Keys.rowsOf("old")), new byte[] {0, '1'});
    var bytes = new ByteArrayOutputStream();
    var state = new StateOutput(bytes, 9, 0, List.of());
    state.add(RowSpace.MARKER.unsafeArray(), 0, 12, 0, 1, 1, 1, RowSpace.MARKER_DEADLINE);
    for (var row : rows.entrySet()) {
      byte[] key = Keys.concat(RowSpace.prefix("shop"), row.getKey());
      state.add(Keys.concat(key, row.getValue()), 0, key.length, row.getValue().length, 1, 1, 1, 0);
    }
    state.finish();
    return new BackupRows(() -> new ByteArrayInputStream(bytes.toByteArray()));
  }

  private static ExportPages export(BackupRows rows, String... tables) {
    return new ExportPages(
        new TableBrowser(rows, "shop", List.of()), 9, List.of(tables), table -> true);
  }

  private static ServiceInfo describe(BackupRows rows) {
    var tables = new TableBrowser(rows, "shop", List.of());
    return ServiceDescription.of(tables, rows.sizesOf("shop"), List.of(), table -> true).build();
  }

  @Test
  void aRowThatAwaitsItsConversionNamesItsFormat() throws IOException {
    ExportPages pages = export(backup(CONVERTED));

    assertThat(pages.next().orElseThrow().getRevision()).isEqualTo(9);
    assertThat(pages.next().orElseThrow().getRowsList())
        .containsExactly(
            RowPage.Row.newBuilder().setKey("null").setValue("7").setConversions(0).build());
    assertThat(pages.next()).isEmpty();
  }

  @Test
  void aHalfDroppedTableIsShownButNotExported() throws IOException {
    BackupRows rows = backup(CONVERTED.dropping("old"));

    assertThat(ServiceDescription.summarize(describe(rows)).getRemovedTablesList())
        .containsExactly(
            ServiceStatus.Table.newBuilder()
                .setName("old")
                .setBytes(108)
                .setDropping(true)
                .build());
    assertThat(export(rows).next().orElseThrow().getDroppingTablesList()).containsExactly("old");
    assertThatThrownBy(() -> export(rows, "old")).hasMessageContaining("being dropped");
  }

  @Test
  void aHalfDroppedServiceIsShownButNotExported() throws IOException {
    BackupRows rows = backup(Schema.OF_DROPPING);

    assertThat(describe(rows).getDropping()).isTrue();
    assertThat(describe(rows).getTables(0).getRows()).isOne();
    assertThatThrownBy(() -> export(rows)).hasMessageContaining("being dropped");
  }
}
