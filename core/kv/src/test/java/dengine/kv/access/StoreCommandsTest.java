package dengine.kv.access;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.LeaseRequest;
import dengine.api.Operation;
import dengine.api.Transaction;
import dengine.kv.TransactionCommand;
import dengine.kv.lease.LeaseCommand;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StoreCommandsTest {

  @Test
  void aCommandThatOnlyBeginsLikeOneOfTheStoreIsForeign() {
    for (byte[] command :
        List.of(
            new TransactionCommand(Transaction.of(Operation.delete(Bytes.of("key")))).encode(),
            new LeaseCommand(new LeaseRequest.Revoke(7)).encode())) {
      assertThat(StoreCommands.contains(command)).isTrue();
      assertThat(StoreCommands.contains(Arrays.copyOf(command, command.length + 1))).isFalse();
    }
  }
}
