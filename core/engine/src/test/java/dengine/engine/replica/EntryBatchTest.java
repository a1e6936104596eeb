package dengine.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.Entry;
import dengine.raft.Membership;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EntryBatchTest {

  @Test
  void aStateMachineSeesThePayloadOfCommandsOnly() {
    Entry configuration = new Entry(1, 1, 0, Entry.Kind.MEMBERSHIP, Membership.of(1).encode());
    Entry command = new Entry(2, 1, 0, Entry.Kind.COMMAND, new byte[] {7});

    EntryBatch batch = new EntryBatch(List.of(configuration, command));

    assertThat(batch.command(0)).isEmpty();
    assertThat(batch.command(1)).containsExactly(7);
  }
}
