package dengine.etcd.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.KeyValue;
import dengine.api.Operation;
import dengine.api.OutcomeUnknownException;
import dengine.api.ReadPolicy;
import dengine.api.Transaction;
import dengine.api.TransactionResult;
import dengine.embedded.EmbeddedEngine;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class CandidateTest {

  private static final Bytes NAME = Bytes.of("job");

  private EmbeddedEngine engine;
  private Client client;
  private long lease;
  private long otherLease;
  private Bytes key;

  @BeforeEach
  void start(@TempDir Path directory) {
    engine = EmbeddedEngine.start(directory);
    var unused = engine.waitReady(Duration.ofSeconds(30));
    client = engine.client();
    lease = client.leases().grant(Duration.ofHours(1)).id();
    otherLease = client.leases().grant(Duration.ofHours(1)).id();
    key = Place.key(NAME, lease);
  }

  @AfterEach
  void stop() {
    engine.close();
  }

  @Test
  void aCancelledCallRemovesTheKeyThatOnlyItHasUsed() throws Exception {
    client.commit(new Call(lease).cancel());

    assertThat(client.get(key)).isEmpty();
  }

  @Test
  void aRepeatedCallThatFailsKeepsTheHoldersKey() throws Exception {
    Place held = new Call(lease).granted();

    client.commit(new Call(lease).cancel());

    assertThat(client.get(key).map(KeyValue::createRevision)).hasValue(held.created());
  }

  @Test
  void aLateCleanupKeepsTheKeyThatARetryWasGranted() throws Exception {
    Transaction cleanup = new Call(lease).cancel();
    Place held = new Call(lease).granted();

    client.commit(cleanup);

    assertThat(client.get(key).map(KeyValue::createRevision)).hasValue(held.created());
  }

  @Test
  void aDuplicatesLateCleanupKeepsTheKeyThatTheFirstCallWasGranted() throws Exception {
    Place ahead = new Call(otherLease).granted();
    Call first = new Call(lease).waiting();
    Transaction cleanup = new Call(lease).waiting().cancel();
    client.delete(ahead.key());
    Place held = first.granted();

    client.commit(cleanup);

    assertThat(client.get(held.key())).isPresent();
  }

  @Test
  void aWriteWithAnUnknownOutcomeIsNotUndone() throws Exception {
    Place held = new Call(lease).granted();
    Call retry = new Call(lease);

    retry.response.completeExceptionally(new OutcomeUnknownException("the leader changed"));

    assertThatThrownBy(retry::granted).hasCauseInstanceOf(OutcomeUnknownException.class);
    assertThat(retry.cleanup).isNotDone();
    assertThat(client.get(held.key())).isPresent();
  }

  @Test
  void theLastOfSeveralCallsToGiveUpLeavesTheQueue() throws Exception {
    var unused = new Call(otherLease).granted();
    Call first = new Call(lease).waiting();
    Call retry = new Call(lease).waiting();

    client.commit(first.cancel());
    assertThat(client.get(key)).isPresent();

    client.commit(retry.cancel());
    assertThat(client.get(key)).isEmpty();
  }

  @Test
  void aCallKeepsWaitingAfterItsDuplicateGivesUp() throws Exception {
    Place ahead = new Call(otherLease).granted();
    Call first = new Call(lease).waiting();

    client.commit(new Call(lease).cancel());

    await().until(() -> client.get(key).isPresent());
    assertThat(first.result).isNotDone();
    client.delete(ahead.key());
    assertThat(first.granted().key()).isEqualTo(key);
  }

  @Test
  void aWaiterWhoseKeyIsDeletedFails() throws Exception {
    var unused = new Call(otherLease).granted();
    Call waiter = new Call(lease).waiting();

    client.delete(key);

    assertThatThrownBy(waiter::granted).hasMessageContaining("session is expired");
  }

  @Test
  void aCallWhoseKeyWasCreatedAgainHasLostItsPlace() throws Exception {
    Call lost = new Call(lease);

    client.delete(key);
    var unused = new Call(otherLease).granted();
    var unused2 = new Call(lease).waiting();

    assertThatThrownBy(lost::granted).hasMessageContaining("session is expired");
  }

  /// A call that has written its key. The test delivers the response, and applies the cleanup.
  private final class Call {
    final CompletableFuture<Void> response = new CompletableFuture<>();
    final CompletableFuture<Transaction> cleanup = new CompletableFuture<>();
    final CompletableFuture<Place> result;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final CompletableFuture<Void> watching = new CompletableFuture<>();

    Call(long id) {
      Object proxy =
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {AsyncClient.class},
              (self, method, arguments) -> {
                if (arguments[0] instanceof Transaction transaction) {
                  return commit(transaction);
                }
                Object pending = method.invoke(client.async(), arguments);
                if (Arrays.asList(arguments).contains(ReadPolicy.EVENTUAL)) {
                  watching.complete(null);
                }
                return pending;
              });
      result =
          new Candidate((AsyncClient) proxy, engine.node()::execute, NAME, Bytes.EMPTY)
              .acquire(id, ended);
    }

    private CompletableFuture<TransactionResult> commit(Transaction transaction) {
      if (transaction.operations().getFirst() instanceof Operation.Put) {
        TransactionResult written = client.commit(transaction);
        return response.thenApply(unused -> written);
      }
      cleanup.complete(transaction);
      return new CompletableFuture<>();
    }

    Place granted() throws Exception {
      response.complete(null);
      return result.get();
    }

    Call waiting() throws Exception {
      response.complete(null);
      watching.get();
      return this;
    }

    Transaction cancel() throws Exception {
      ended.complete(null);
      response.complete(null);
      return cleanup.get();
    }
  }
}
