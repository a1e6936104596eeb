package dengine.tables;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.proto.v1.ChangeRowsRequest;
import dengine.proto.v1.ChangeRowsResponse;
import dengine.proto.v1.RowChange;
import dengine.proto.v1.RowFault;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Rows that have passed through a tool that prints numbers in another notation.
final class DecimalEditsTest {
  record Line(String item, BigDecimal price) {}

  record Bill(
      String note,
      BigDecimal total,
      double weight,
      List<Line> lines,
      Set<BigDecimal> rates,
      Map<BigDecimal, BigDecimal> taxes) {}

  record Open() implements Command<Void> {}

  record State(Table<Long, Bill> bills) {}

  private static final String STORED =
      "{'note':'a','total':100.00,'weight':2.0,'lines':[{'item':'x','price':19.90}],"
          + "'rates':[0.10,0.00],'taxes':{'7.0':1.50,'9.0':0.12345678901234567890}}";
  private static final String PRINTED =
      "{'note':'a','total':1e2,'weight':2,'lines':[{'item':'x','price':19.9}],"
          + "'rates':[0.1,0],'taxes':{'7':1.5,'9':0.1234567890123456789}}";

  @TempDir Path directory;
  private TablesCluster cluster;

  @BeforeEach
  void start() {
    var service =
        Service.transactional("site", State.class).action(Open.class, (state, open, context) -> {});
    cluster = new TablesCluster(directory, 1).startAll(service);
    cluster.node(1).service(service).submit(new Open());
    assertThat(change(put(STORED)).getAdded()).isEqualTo(1);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private static RowChange.Builder put(String value) {
    return RowChange.newBuilder().setTable("bills").setKey("1").setValue(value.replace('\'', '"'));
  }

  private ChangeRowsResponse change(RowChange.Builder change) {
    return Site.change(cluster.node(1), change);
  }

  private ChangeRowsResponse dryRun(RowChange.Builder change) {
    var request =
        ChangeRowsRequest.newBuilder().setService("site").setDryRun(true).addChanges(change);
    return Site.editor(cluster.node(1)).change(request.build(), TablesCluster.PATIENCE).join();
  }

  private String stored() {
    return dryRun(put(STORED)).getOldValue().replace('"', '\'');
  }

  @Test
  void conditionsAndChecksCompareDecimalsByValue() {
    String expected = put(PRINTED).getValue();
    var rounded = put(PRINTED.replace("6789}", "68}")).setRefuseLossy(true);

    assertThat(change(put(PRINTED).setIfAbsent(true)).getUnchanged()).isEqualTo(1);
    assertThat(change(put(PRINTED).setRefuseLossy(true)).getUnchanged()).isEqualTo(1);
    assertThat(change(rounded).getFault().getReason()).isEqualTo(RowFault.Reason.LOSSY_REWRITE);
    assertThat(change(put(STORED).setIfValue(expected.replace("19.9", "19.91"))).hasFault())
        .isTrue();
    assertThat(stored()).isEqualTo(STORED);
    assertThat(change(put("").clearValue().setIfValue(expected)).getDeleted()).isEqualTo(1);
    assertThat(dryRun(put(PRINTED)).getChecked(0).getValueHash())
        .isEqualTo(dryRun(put(STORED)).getChecked(0).getValueHash());
  }

  @Test
  void decimalsThatAnEditDoesNotChangeKeepTheirStoredForm() {
    for (List<String> edit :
        List.of(
            List.of("'a'", "'null'"),
            List.of("'a'", "null"),
            List.of("[{'item':'x'", "[{'item':'new','price':5.0},{'item':'y'"),
            List.of("'rates':[", "'rates':[3.0,"),
            List.of("'taxes':{", "'taxes':{'1':1.5,"))) {
      change(put(PRINTED.replace(edit.getFirst(), edit.getLast())));

      assertThat(stored()).isEqualTo(STORED.replace(edit.getFirst(), edit.getLast()));
    }
    change(put(STORED.replace("0.10,", "0.1,0.100,")));
    assertThat(stored()).contains("[0.1,0.100,0.00]");
  }

  @Test
  void aPutStoresTheTrailingZerosThatItSpellsOut() {
    for (String price : List.of("19.9000", "19.900", "19.90")) {
      assertThat(change(put(PRINTED.replace("19.9", price))).getReplaced()).isEqualTo(1);

      assertThat(stored()).isEqualTo(STORED.replace("19.90", price));
    }
    assertThat(change(put(STORED)).getUnchanged()).isEqualTo(1);
  }

  @Test
  void zerosThatAToolMayHaveAddedDoNotChangeARow() {
    String padded = STORED.replace("19.90", "19.900");

    assertThat(change(put(padded).setImported(true)).getUnchanged()).isEqualTo(1);
    assertThat(change(put(padded).setIfAbsent(true)).getUnchanged()).isEqualTo(1);
    assertThat(change(put(STORED.replace("100.00", "100.0"))).getUnchanged()).isEqualTo(1);
    assertThat(stored()).isEqualTo(STORED);
  }
}
