package dengine.cli;

import dengine.api.Admin;
import dengine.api.Lifecycle;
import dengine.api.NodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// A fake [Lifecycle] with a fixed list of states.
public final class MemoryLifecycle implements Lifecycle {

  public final List<NodeState> states = new ArrayList<>();

  @Override
  public NodeState state() {
    return states.getLast();
  }

  @Override
  public Admin.Watching watch(Consumer<? super NodeState> listener) {
    states.forEach(listener);
    return () -> {};
  }
}
