package dengine.grpc.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dengine.api.Bytes;
import dengine.fixtures.fake.FakeStore;
import dengine.grpc.call.RequestCounter;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.fake.FakeService;
import dengine.grpc.request.RequestPipelines;
import dengine.proto.v1.Command;
import dengine.proto.v1.Get;
import dengine.proto.v1.Put;
import dengine.proto.v1.SessionRequest;
import dengine.proto.v1.Welcome;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// What a session counts as memory, and that it gives all of it back.
final class SessionMemoryTest {

  private static final int VALUE_BYTES = 100_000;

  private final ModelCall call = new ModelCall();
  private final FakeStore store = new FakeStore();
  private final RequestMemory memory = new RequestMemory();
  private final SessionStream session =
      new SessionStream(
          call,
          new RequestPipelines(
              new FakeService(store), ServiceOptions.DEFAULT, new RequestCounter()),
          new SessionCommands(ServiceOptions.DEFAULT, null),
          Runnable::run,
          memory,
          ended -> {});

  @BeforeEach
  void begin() {
    store.put(Bytes.of("k"), Bytes.of(new byte[VALUE_BYTES])).join();
    session.welcome(Welcome.getDefaultInstance());
  }

  @Test
  void aResponseCountsUntilTheClientHasReadIt() {
    call.meanwhile = () -> call.ready = call.repliedIds.isEmpty();
    session.onNext(get(1));
    assertThat(call.repliedIds).containsExactly(1L);
    assertThat(memory.held()).isGreaterThanOrEqualTo(VALUE_BYTES);

    call.meanwhile = () -> call.ready = true;
    session.reassure(); // any run, as the one when the client has read
    assertThat(memory.held()).isZero();
  }

  @Test
  void anInFlightCommandCountsAndReleasesAllMemoryWhenItEnds() {
    CompletableFuture<Void> gate = new CompletableFuture<>();
    store.gate = gate;
    session.onNext(get(1));
    assertThat(memory.held()).isPositive();

    gate.complete(null);
    assertThat(call.repliedIds).containsExactly(1L);
    assertThat(memory.held()).isZero();
  }

  @Test
  void aSessionThatEndsGivesBackWhatItsClientHasYetToRead() {
    call.meanwhile = () -> call.ready = call.repliedIds.isEmpty();
    session.onNext(get(1));
    assertThat(memory.held()).isPositive();

    session.onCompleted();

    assertThat(call.completed).isEqualTo(1);
    assertThat(memory.held()).isZero();
  }

  @Test
  void aLargeResultIsNotKeptWhenOthersHaveTakenAllMemoryMeanwhile() {
    call.meanwhile = () -> call.ready = call.repliedIds.isEmpty();
    memory.process(3 * memory.limit());

    session.onNext(get(1));

    assertThat(call.repliedIds).containsExactly(1L);
    assertThat(memory.held()).isLessThan(VALUE_BYTES / 10);
  }

  @Test
  void largeWritesContinueWhileResponsesToOthersTakeAllMemory() {
    memory.process(memory.limit());
    Put put =
        Put.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
            .build();

    for (int id = 1; id <= 5; id++) {
      session.onNext(
          SessionRequest.newBuilder()
              .addCommands(Command.newBuilder().setId(id).setPut(put))
              .build());
    }

    assertThat(call.repliedIds).hasSize(5);
  }

  private static SessionRequest get(long id) {
    Get get = Get.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    return SessionRequest.newBuilder()
        .addCommands(Command.newBuilder().setId(id).setGet(get))
        .build();
  }
}
