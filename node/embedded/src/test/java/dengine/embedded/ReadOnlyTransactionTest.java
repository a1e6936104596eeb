package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Condition;
import dengine.api.KeyRange;
import dengine.api.Operation;
import dengine.api.PermissionDeniedException;
import dengine.api.RangeQuery;
import dengine.api.Role;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.api.WriteNumber;
import dengine.kv.access.Caller;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReadOnlyTransactionTest {

  private static final Transaction GET_A = Transaction.of(Operation.get("a"));

  private EmbeddedEngine engine;
  private EmbeddedClient client;

  @BeforeEach
  void start(@TempDir Path directory) {
    engine = EmbeddedEngine.start(directory);
    engine.waitReady(Duration.ofSeconds(60));
    client = engine.client();
    client.put("a", "1");
    client.put("b", "2");
  }

  @AfterEach
  void stop() {
    engine.close();
  }

  @Test
  void itHasTheSameResultsAsThroughTheLog() {
    List<Operation> reads =
        List.of(
            Operation.get("a"),
            Operation.get("missing"),
            Operation.query(RangeQuery.of(KeyRange.all()).reversed().limit(1)));
    for (Condition condition :
        List.of(
            Condition.value("a", "1"),
            Condition.exists("missing"),
            Condition.all(KeyRange.all(), Condition.value("a", "1")))) {
      Transaction transaction = new Transaction(List.of(condition), reads, reads.subList(1, 3));

      TransactionResult read = client.commit(transaction);

      TransactionResult logged =
          client.commit(Transaction.of(new Operation.Nested(transaction))).nested().getFirst();
      assertThat(read)
          .usingRecursiveComparison()
          .ignoringFields("revision", "ranges.revision")
          .isEqualTo(logged);
      assertThat(read.ranges()).allMatch(range -> range.revision() == read.revision());
    }
  }

  @Test
  void itNeedsNoLogEntry() {
    long before = client.put("c", "3");
    AsyncClient deduplicated = client.async().numbered(new WriteNumber(7, 1, 0));

    for (int i = 0; i < 20; i++) {
      client.commit(GET_A);
      client.async().commit(GET_A).join();
      deduplicated.commit(GET_A).join();
    }

    // A young node may append a few entries of its own.
    assertThat(client.commit(GET_A).revision()).isBetween(before, before + 10);
  }

  @Test
  void aLargeOneGoesThroughTheLog() {
    long written = client.put(Bytes.of("a"), Bytes.wrap(new byte[1 << 19]));

    TransactionResult read = client.commit(Transaction.of(Operation.get("a"), Operation.get("b")));

    assertThat(read.revision()).isGreaterThan(written);
    assertThat(read.found()).hasSize(2);
  }

  @Test
  void itNeedsPermission() {
    var auth = engine.admin().auth();
    auth.addUser("root", "a password".toCharArray());
    auth.grant("root", Role.ADMIN);
    auth.enable();

    assertThatThrownBy(() -> client.as(Caller.NOBODY).commit(GET_A))
        .isInstanceOf(PermissionDeniedException.class);
  }
}
