package dengine.kv.history;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.encoding.StoredRecord;
import org.junit.jupiter.api.Test;

final class RemovedKeyTest {
  private final History history = new History(new MemoryChangeLog());
  private final RemovedKey removed = new RemovedKey(history, Bytes.of("k"));

  @Test
  void theLatestRemovalIsFoundAmongAnyNumberOfRevisions() {
    history.start(1, 1, 0);
    remove(5, 10);
    remove(20, 1L << 40);

    assertThat(removed.revisionBefore(1L << 50)).isEqualTo((1L << 40) - 1);
    assertThat(removed.revisionBefore(19)).isEqualTo(9);
    assertThat(removed.revisionBefore(10)).isEqualTo(9);
    assertThat(removed.revisionBefore(4)).isZero();
  }

  @Test
  void aKeyThatExpiredBeforeItsRemovalIsFoundAtItsOldestReadableRevision() {
    history.start(1, 1, 0);
    remove(5, 10);

    assertThat(removed.revisionBefore(9)).isEqualTo(5);
    history.dropBefore(7);
    assertThat(removed.revisionBefore(9)).isEqualTo(7);
    assertThat(removed.revisionBefore(7)).isZero();
  }

  private void remove(long writtenAt, long removedAt) {
    EncodedCommand write = new EncodedCommand();
    write.setDelete(removed.key().unsafeArray());
    StoredRecord old = new StoredRecord();
    old.setValue(new byte[0], 0, 0);
    old.setMetadata(writtenAt, writtenAt, 1, 0);
    history.record(LoggedChange.Kind.EXPIRY, removedAt, 0, write, old, Long.MAX_VALUE);
  }
}
