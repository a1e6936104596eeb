package dengine.engine.event;

import dengine.engine.NodeException;
import dengine.raft.Ticket;
import java.util.concurrent.CompletableFuture;

/// A requested transfer of leadership to another voter.
///
/// @param done completes when this node has stepped down
public record LeadershipTransfer(CompletableFuture<Void> done) implements Ticket {

  public void succeeded() {
    done.complete(null);
  }

  public void failed(NodeException why) {
    done.completeExceptionally(why);
  }
}
