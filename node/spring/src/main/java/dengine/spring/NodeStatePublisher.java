package dengine.spring;

import dengine.api.Admin;
import dengine.api.Lifecycle;
import dengine.api.NodeState;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;

/// Publishes the node's states as application events. It starts once all beans have been created
/// and stops before the first one is closed.
final class NodeStatePublisher implements SmartLifecycle {

  private final Lifecycle node;
  private final ApplicationEventPublisher events;
  private volatile Admin.@Nullable Watching watching;

  /// The last published state. Written by the one thread at a time that calls the listener.
  private volatile @Nullable NodeState published;

  NodeStatePublisher(Lifecycle node, ApplicationEventPublisher events) {
    this.node = node;
    this.events = events;
  }

  @Override
  public void start() {
    watching = node.watch(this::changed);
  }

  @Override
  public void stop() {
    Admin.Watching open = watching;
    if (open != null) {
      open.close();
      watching = null;
    }
  }

  @Override
  public boolean isRunning() {
    return watching != null;
  }

  private void changed(NodeState now) {
    NodeState before = published;
    if (before == null || NodeStateChanged.differ(before, now)) {
      published = now;
      events.publishEvent(new NodeStateChanged(Optional.ofNullable(before), now));
    }
  }
}
