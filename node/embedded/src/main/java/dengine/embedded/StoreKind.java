package dengine.embedded;

import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.embedded.request.AccessGate;
import dengine.embedded.request.AuthRevisionFile;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageEngine;
import dengine.kv.KeyValueStore;
import dengine.kv.VersionHistory;
import dengine.kv.access.GuardedStore;
import dengine.kv.dispatch.Watches;
import dengine.kv.history.PastChanges;
import dengine.kv.memory.KvStore;
import dengine.kv.provider.StoreProvider;
import dengine.machine.session.MachineName;
import dengine.server.config.StateMachineKind;
import dengine.server.config.check.MemoryWarnings;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Sets up the store, watches and access rules of an [EmbeddedEngine] during startup.
final class StoreKind implements NodeSetup.Kind<EmbeddedEngine> {
  private static final String STATE_DIRECTORY = "state";

  private final NodeSetup setup;
  private final EngineConfig config;
  private final MemoryBudget memory;
  private final TableSetup services;
  private StoreProvider provider = (unused, limits, ignored, unusedMemory) -> new KvStore(limits);
  private @Nullable KeyValueStore machine;
  private @Nullable Opened opened;

  private record Opened(GuardedStore store, AccessGate gate, Watches watches) {}

  /// @param machine the application's store; null for the one that the configuration selects
  StoreKind(NodeSetup setup, @Nullable KeyValueStore machine, TableSetup services) {
    this.services = services;
    this.setup = setup;
    this.config = setup.config;
    this.memory = setup.memory;
    this.machine = machine;
  }

  @Override
  public String prepare() {
    setup.checkSettings(true);
    services.prepare();
    if (machine != null) {
      applyLimits(machine);
    } else if (setup.settings.stateMachine() == StateMachineKind.ROCKSDB) {
      provider = ServerSettings.findRocksDb(setup.settings);
      return MachineName.STORE;
    }
    if (setup.settings.rocksDbMemory().isPresent()) {
      setup.warn(
          "storage.rocksdb_memory has no effect: it applies only to the store that"
              + " storage.state_machine = \"rocksdb\" opens");
    }
    if (!setup.settings.rocksDbLinkSnapshots()) {
      setup.warn(
          "storage.rocksdb_link_snapshots has no effect: it applies only to the store that"
              + " storage.state_machine = \"rocksdb\" opens");
    }
    return MachineName.STORE;
  }

  private void applyLimits(KeyValueStore machine) {
    if (!machine.limits().equals(config.limits())) {
      throw new IllegalArgumentException(
          "the store has " + machine.limits() + ", but the configuration has " + config.limits());
    }
    machine.setMemoryBudget(memory);
    if (!memory.equals(MemoryBudget.wholeHeap()) && !memory.equals(machine.memoryBudget())) {
      throw new IllegalArgumentException(
          "the store's memory budget is "
              + machine.memoryBudget()
              + ", but the engine's is "
              + memory
              + "; a store that wraps another must forward setMemoryBudget and memoryBudget,"
              + " and any other store must implement them");
    }
  }

  @Override
  public StateMachine open(StorageEngine storage) {
    if (machine == null) {
      machine =
          provider.open(
              config.dataDir().resolve(STATE_DIRECTORY),
              config.limits(),
              setup.autoRepair,
              setup.settings.rocksDbMemory(),
              setup.settings.rocksDbLinkSnapshots());
      applyLimits(machine);
    }
    services.requireSupport(machine);
    if (machine instanceof KvStore) {
      MemoryWarnings.ofStore(config.limits(), config.history(), memory).forEach(setup::warn);
    }
    MemoryWarnings.ofWatches(config.watch(), memory).forEach(setup::warn);
    GuardedStore guarded = new GuardedStore(machine);
    Watches watches = watches(machine);
    keepHistory(machine, watches);
    opened = new Opened(guarded, gate(guarded), watches);
    guarded.whenRulesChange(watches::checkRights);
    return guarded;
  }

  @Override
  public EmbeddedEngine attach(NodeHost host) {
    Opened parts = Objects.requireNonNull(opened);
    return new EmbeddedEngine(host, parts.store(), parts.gate(), parts.watches(), services);
  }

  @Override
  public void release() {
    if (machine != null) {
      machine.close();
    }
  }

  /// Records changes to the access rules on disk, unless the node has no data directory.
  private AccessGate gate(GuardedStore guarded) {
    if (setup.storage != null) {
      return new AccessGate(Optional.empty());
    }
    AuthRevisionFile mark = new AuthRevisionFile(config.dataDir());
    guarded.whenRulesChange(() -> mark.write(guarded.revision()));
    return new AccessGate(Optional.of(mark));
  }

  private void keepHistory(KeyValueStore machine, Watches watches) {
    VersionHistory history = new VersionHistory(config.history());
    history.setMemoryBudget(memory);
    machine.keepHistory(history);
    watches.readPastFrom(
        new PastChanges(
            history::current,
            (key, revision) -> {
              List<Entry> found =
                  machine.query(RangeQuery.of(KeyRange.only(key)).at(revision)).entries();
              return found.isEmpty() ? null : found.getFirst();
            }));
    if (config.keepsHistory()) {
      history.switchOn();
    }
  }

  private Watches watches(KeyValueStore machine) {
    Watches watches =
        new Watches(
            "dengine-" + config.nodeId() + "-watch",
            BudgetedDefaults.fit(config.watch(), memory.heapBytes()),
            memory,
            machine.revision(),
            setup.clock,
            setup.execution,
            setup.random);
    machine.tell(watches.recorder());
    return watches;
  }
}
