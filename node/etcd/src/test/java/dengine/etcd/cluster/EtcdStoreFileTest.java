package dengine.etcd.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.etcd.sort.ScratchSpace;
import dengine.kv.Footprint;
import dengine.kv.lease.LeaseTable;
import dengine.kv.state.StateOutput;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.SnapshotPoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EtcdStoreFileTest {

  private static final int REVISION = 1000;
  private static final long TIME = 5000;
  private static final SnapshotPoint POINT =
      new SnapshotPoint(new Position(REVISION, 2), TIME, Membership.of(1), 0);

  /// The checksum of the file that the earlier, in-memory writer made of [#state].
  private static final long CHECKSUM = 1849495836L;

  @TempDir Path directory;

  /// Has shared revisions, leases, deadlines, overflow pages, and two levels of branch pages.
  private static byte[] state() throws IOException {
    Random random = new Random(47);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    List<LeaseTable.Stored> leases =
        List.of(new LeaseTable.Stored(7, 9000, 9000), new LeaseTable.Stored(8, 500, 5400));
    StateOutput state = new StateOutput(bytes, REVISION, TIME, leases);
    for (int i = 0; i < 4000; i++) {
      byte[] content = new byte[Integer.BYTES + random.nextInt(i % 100 == 0 ? 10_000 : 300)];
      random.nextBytes(content);
      ByteBuffer.wrap(content).putInt(i);
      long deadline = i % 3 == 0 ? TIME + 1 + random.nextInt(2000) : i % 3 == 1 ? -7 : 0;
      long mod = 1L + random.nextInt(REVISION);
      state.add(content, 0, Integer.BYTES, content.length - Integer.BYTES, mod, mod, 1, deadline);
    }
    state.finish();
    return bytes.toByteArray();
  }

  private static long checksum(ScratchSpace scratch) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (EtcdStoreFile file = new EtcdStoreFile(POINT, scratch)) {
      file.read(new ByteArrayInputStream(state())).writeTo(out);
    }
    CRC32C crc = new CRC32C();
    crc.update(out.toByteArray());
    return crc.getValue();
  }

  @Test
  void theFileIsTheSameWhetherItIsSortedInMemoryOrOnDisk() throws IOException {
    var memory = new ScratchSpace(Path.of(""), Long.MAX_VALUE, 0, unused -> 0);
    assertThat(checksum(memory)).isEqualTo(CHECKSUM);
    assertThat(checksum(new ScratchSpace(directory, 4096, 0, unused -> 1L << 40)))
        .isEqualTo(CHECKSUM);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void onlyAStoreThatNeedsTemporaryFilesIsRejectedOnAFullDisk() throws IOException {
    ScratchSpace scratch = new ScratchSpace(directory, 4096, 100_000, unused -> 110_000);

    EtcdStoreFile.requireSpace(new Footprint(10, 1000, 0, 0), scratch);

    assertThatThrownBy(() -> EtcdStoreFile.requireSpace(new Footprint(10, 20_000, 0, 0), scratch))
        .isInstanceOf(ScratchSpace.Full.class)
        .hasMessageContaining("must stay free for the log");
  }

  @Test
  void theSortStopsIfTheDiskFillsUpMeanwhile() {
    long[] free = {200_000};
    ScratchSpace scratch = new ScratchSpace(directory, 4096, 100_000, unused -> free[0] -= 10_000);

    assertThatThrownBy(() -> checksum(scratch)).isInstanceOf(ScratchSpace.Full.class);
    assertThat(directory).isEmptyDirectory();
  }
}
