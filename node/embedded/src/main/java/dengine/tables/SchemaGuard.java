package dengine.tables;

import dengine.engine.spi.StorageException;
import dengine.tables.runner.Definition;
import dengine.tables.schema.Schema;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Keeps a release from serving tables that it cannot read: before its node starts, and again when
/// the node has caught up. Thread-safe.
public final class SchemaGuard {

  private static final System.Logger LOG = System.getLogger(SchemaGuard.class.getName());

  private final SchemaFile file;

  /// The schema of each service at the last check since the node has caught up.
  private final Map<String, byte[]> seen = new HashMap<>();

  /// Checks the services against what the node knew when it stopped.
  ///
  /// @param directory empty if the application has supplied the storage
  /// @throws StorageException.Inconsistent if a service cannot read its tables
  public SchemaGuard(List<Definition<?, ?>> services, Optional<Path> directory) {
    file = new SchemaFile(directory);
    file.services().stream()
        .filter(stored -> services.stream().noneMatch(service -> service.name().equals(stored)))
        .forEach(SchemaGuard::reportMissing);
    services.forEach(service -> require(service, file.get(service.name())));
  }

  private static void reportMissing(String service) {
    LOG.log(
        System.Logger.Level.WARNING,
        "event=service-missing service={0} detail=\"this node has the tables of the service,"
            + " but does"
            + " not run it; its commands and timers stop while this node leads\"",
        service);
  }

  /// Checks a release against a stored schema.
  ///
  /// @throws StorageException.Inconsistent if it must not start
  public static void require(Definition<?, ?> service, Schema stored) {
    Optional<String> obstacle = service.compatibility(stored).obstacleToStart();
    if (obstacle.isPresent()) {
      throw new StorageException.Inconsistent(service.incompatible(obstacle.get()));
    }
  }

  /// Records a service's schema. The node must have caught up.
  ///
  /// @throws StorageException.Inconsistent at the first call, if the service cannot read its tables
  synchronized void update(TableService<?, ?> service) {
    String name = service.types().name();
    byte[] stored = service.storedSchema();
    byte[] current = stored == null ? new byte[0] : stored;
    byte[] before = seen.put(name, current);
    if (!Arrays.equals(before, current)) {
      Schema schema = Schema.decode(stored);
      file.update(name, schema);
      if (before == null) {
        require(service.definition(), schema);
      }
    }
  }
}
