package dengine.tables;

import dengine.api.lock.BargingLock;
import dengine.engine.Node;
import dengine.engine.spi.Execution;
import dengine.tables.browse.SizeCache;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// All services with tables that a node runs or stores. Thread-safe.
public final class StoredServices {
  private final BargingLock lock = new BargingLock();
  private final TableServices.Setup setup;
  private final Map<String, StoredService> running = new LinkedHashMap<>();
  private final SizeCache sizes;

  /// Measures large tables. Most nodes never need it, so the first caller starts it, under this
  /// object's lock.
  private Execution.@Nullable Worker worker;

  private boolean closed;

  public StoredServices(TableServices.Setup setup, List<TableService<?, ?>> services) {
    this.setup = setup;
    services.forEach(service -> running.put(service.types().name(), service.tools()));
    this.sizes = new SizeCache(setup.store()::rows, setup.node().clock()::nanoTime, this::wake);
    setup.node().beforeTermination(() -> stop().ifPresent(Execution.Worker::close));
  }

  /// Those that this node runs come first. May wait for the disk.
  public List<String> names() {
    return Stream.concat(running.keySet().stream(), StoredService.namesIn(setup).stream())
        .distinct()
        .toList();
  }

  /// A service that need not exist; its linearizable reads check that.
  public StoredService named(String name) {
    return running.getOrDefault(name, new StoredService(name, setup, null, null));
  }

  public SizeCache sizes() {
    return sizes;
  }

  private void wake() {
    lock.lock();
    try {
      if (worker != null) {
        worker.wake();
      } else if (!closed) {
        Node node = setup.node();
        worker =
            setup.execution().worker("dengine-" + node.id() + "-sizes", node.clock(), sizes::round);
        worker.start();
      }
    } finally {
      lock.unlock();
    }
  }

  private Optional<Execution.Worker> stop() {
    lock.lock();
    try {
      closed = true;
      return Optional.ofNullable(worker);
    } finally {
      lock.unlock();
    }
  }
}
