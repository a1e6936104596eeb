package dengine.grpc.admin;

import static dengine.grpc.admin.AdminServiceTest.code;
import static dengine.grpc.admin.AdminServiceTest.failure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dengine.api.SnapshotFailedException;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.fake.FakeNode;
import dengine.proto.error.ErrorCode;
import dengine.proto.v1.AdminGrpc;
import dengine.proto.v1.AdminGrpc.AdminBlockingStub;
import dengine.proto.v1.CreateSnapshotRequest;
import dengine.proto.v1.Failure;
import dengine.proto.v1.SaveSnapshotRequest;
import dengine.proto.v1.SaveSnapshotResponse;
import io.grpc.Status;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Snapshots that operators take and save.
@Timeout(60)
final class AdminSnapshotTest {

  @AutoClose private FakeNode node = new FakeNode(ServiceOptions.DEFAULT);
  private AdminBlockingStub admin =
      AdminGrpc.newBlockingStub(node.channel).withDeadlineAfter(30, TimeUnit.SECONDS);

  @Test
  void takingASnapshotMayLastAsLongAsTheCallerWaits() throws Exception {
    node.close();
    Duration brief = Duration.ofMillis(100);
    node =
        new FakeNode(
            new ServiceOptions(
                ServiceOptions.DEFAULT.defaultPolicy(), true, brief, brief, 10, 1000, 0));
    admin = AdminGrpc.newBlockingStub(node.channel);

    var unused = admin.createSnapshot(CreateSnapshotRequest.getDefaultInstance());
    var unused2 =
        admin
            .withDeadlineAfter(2, TimeUnit.HOURS)
            .createSnapshot(CreateSnapshotRequest.getDefaultInstance());

    assertThat(node.admin.deadlines).first().isEqualTo(AdminCalls.LONGEST_SNAPSHOT);
    assertThat(node.admin.deadlines)
        .last()
        .satisfies(
            left -> assertThat(left).isBetween(Duration.ofMinutes(110), Duration.ofHours(2)));
  }

  @Test
  void aCallerThatCancelsItsSnapshotFreesASlotForAnother() {
    node.admin.gate = new CountDownLatch(1);
    var context = io.grpc.Context.current().withCancellation();
    List<CompletableFuture<?>> waiting = new ArrayList<>();
    for (int i = 0; i < AdminCalls.MAX_SNAPSHOTS; i++) {
      waiting.add(
          CompletableFuture.runAsync(
              () -> context.run(() -> assertThat(code(this::takeSnapshot)).isNotNull()),
              Thread::startVirtualThread));
    }
    node.admin.awaitAsked(AdminCalls.MAX_SNAPSHOTS);
    Failure rejected = failure(this::takeSnapshot, Status.Code.RESOURCE_EXHAUSTED);

    context.cancel(null);
    waiting.forEach(CompletableFuture::join);

    assertThat(rejected.getCode()).isEqualTo(ErrorCode.RATE_LIMITED);
    node.admin.gate = null;
    // The server learns of it a little later.
    await()
        .ignoreExceptionsMatching(
            full -> Status.fromThrowable(full).getCode() == Status.Code.RESOURCE_EXHAUSTED)
        .until(
            () -> {
              takeSnapshot();
              return true;
            });
  }

  private void takeSnapshot() {
    var unused = admin.createSnapshot(CreateSnapshotRequest.getDefaultInstance());
  }

  @Test
  void aSnapshotArrivesAsItIsWithItsDigest() throws Exception {
    node.admin.file = new byte[5 * SnapshotOutputStream.CHUNK_BYTES + 17];
    new Random(4).nextBytes(node.admin.file);

    List<SaveSnapshotResponse> parts = new ArrayList<>();
    admin.saveSnapshot(SaveSnapshotRequest.getDefaultInstance()).forEachRemaining(parts::add);

    SaveSnapshotResponse.End end = parts.removeLast().getEnd();
    ByteString all =
        parts.stream()
            .map(SaveSnapshotResponse::getPiece)
            .reduce(ByteString.EMPTY, ByteString::concat);
    assertThat(parts).hasSize(6);
    assertThat(all.toByteArray()).isEqualTo(node.admin.file);
    assertThat(end.getSnapshot().getBytes()).isEqualTo(all.size());
    assertThat(end.getSha256().toByteArray())
        .isEqualTo(MessageDigest.getInstance("SHA-256").digest(node.admin.file));
  }

  @Test
  void aSnapshotThatTurnsOutToBeCorruptHasNoFinalResponse() {
    node.admin.file = new byte[1000];
    node.admin.failureAfterSave = new SnapshotFailedException("block 3 at 4096 does not check");
    List<SaveSnapshotResponse> parts = new ArrayList<>();

    Failure reported =
        failure(
            () ->
                admin
                    .saveSnapshot(SaveSnapshotRequest.getDefaultInstance())
                    .forEachRemaining(parts::add),
            Status.Code.FAILED_PRECONDITION);

    assertThat(reported.getMessage()).isEqualTo("block 3 at 4096 does not check");
    assertThat(parts).noneMatch(SaveSnapshotResponse::hasEnd);
  }

  @Test
  void aSnapshotIsReadFromTheDiskNoFasterThanItIsReadFromTheNetwork() throws Exception {
    node.close();
    node =
        new FakeNode(
            new ServiceOptions(
                ServiceOptions.DEFAULT.defaultPolicy(),
                true,
                Duration.ofMillis(100),
                Duration.ofMillis(300),
                10,
                1000,
                0));
    node.admin.file = new byte[64 << 20];
    admin = AdminGrpc.newBlockingStub(node.channel);

    // The client reads nothing: the server gives up.
    Iterator<SaveSnapshotResponse> parts =
        admin.saveSnapshot(SaveSnapshotRequest.getDefaultInstance());
    node.admin.saveEnded.await();
    List<SaveSnapshotResponse> read = new ArrayList<>();

    assertThat(code(() -> parts.forEachRemaining(read::add))).isEqualTo(Status.Code.CANCELLED);
    assertThat(read.size()).isLessThan(100);
  }
}
