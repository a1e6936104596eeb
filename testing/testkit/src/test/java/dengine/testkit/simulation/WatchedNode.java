package dengine.testkit.simulation;

import dengine.api.ClusterUnavailableException;
import dengine.embedded.EmbeddedClient;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.engine.Node;
import dengine.engine.spi.Execution;
import dengine.engine.spi.StateMachine;
import dengine.etcd.call.EtcdContext;
import dengine.etcd.call.HistoryStart;
import dengine.etcd.watch.WatchService;
import dengine.grpc.call.RequestCounter;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.call.UnaryResponder;
import dengine.grpc.request.RequestPipelines;
import dengine.kv.KeyValueStore;
import dengine.kv.memory.KvStore;
import dengine.testkit.simulation.machine.NodeProcess;
import dengine.testkit.simulation.machine.SystemUnderTest;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// A simulated node with etcd's watch service. Its store behaves like one that must drop its state
/// to install a snapshot, and the watch dispatcher runs in the middle of each install.
final class WatchedNode implements SystemUnderTest.RunningNode {

  /// Is told what the store does.
  interface Listener {
    void applying(StateMachine.Batch batch);

    /// The old state is gone, and the new one is not there yet.
    void installing(WatchedNode node);
  }

  final NodeProcess process;
  final KvStore store = new KvStore();
  final WatchService watches;

  private final EmbeddedEngine engine;
  private final Listener listener;
  private Execution.Round dispatcher;
  private Consumer<Throwable> reportCorruption;
  private boolean isInstalling;

  WatchedNode(
      EngineConfig config, SystemUnderTest.Parts parts, RandomGenerator random, Listener listener) {
    this.process = parts.process();
    this.listener = listener;
    this.engine =
        EmbeddedEngine.builder(config)
            .store(intercept(KeyValueStore.class, store, this::beforeStoreCall))
            .openStorage(parts.storage())
            .transport(parts.transport())
            .clock(process)
            .execution(intercept(Execution.class, process, this::findDispatcher))
            .random(random)
            .addedByOthers()
            .start();
    EmbeddedClient client = engine.client().viaLeader();
    RequestMemory memory = new RequestMemory();
    var context =
        new EtcdContext(
            engine.node(),
            engine.store(),
            RequestPipelines.forEtcd(
                engine.requests(), ServiceOptions.DEFAULT, new RequestCounter()),
            new UnaryResponder(process::execute, memory),
            memory,
            new HistoryStart(engine.node(), store.history(), client.async()));
    this.watches = new WatchService(context, client, engine.watchDispatch(), 4096);
  }

  private void findDispatcher(String method, Object[] arguments) {
    if (method.equals("worker") && arguments[0].toString().endsWith("-watch")) {
      dispatcher = (Execution.Round) arguments[2];
    }
  }

  @SuppressWarnings("unchecked") // the parameter of onCorruption
  private void beforeStoreCall(String method, Object[] arguments) {
    if (method.equals("apply") && store.history().isDurable()) {
      listener.applying((StateMachine.Batch) arguments[0]);
    } else if (method.equals("onCorruption")) {
      reportCorruption = (Consumer<Throwable>) arguments[0];
    } else if (method.equals("restore") && watches != null) {
      isInstalling = true;
      store.history().dropRecords();
      listener.installing(this);
      dispatch();
      isInstalling = false;
    } else if (isInstalling && (method.equals("entry") || method.equals("query"))) {
      throw new ClusterUnavailableException("this node is installing a snapshot");
    }
  }

  private static <T> T intercept(Class<T> type, T target, BiConsumer<String, Object[]> before) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (unused, method, arguments) -> {
              before.accept(method.getName(), arguments);
              try {
                return method.invoke(target, arguments);
              } catch (InvocationTargetException failed) {
                throw failed.getCause();
              }
            }));
  }

  /// Runs the watch dispatcher until it has nothing left to do.
  void dispatch() {
    long unused = dispatcher.run();
  }

  void run(Runnable action) {
    process.machine().run(process, action);
  }

  void corrupt() {
    run(() -> reportCorruption.accept(new IllegalStateException("injected corruption")));
  }

  @Override
  public Node node() {
    return engine.node();
  }

  @Override
  public long position() {
    return store.revision();
  }

  @Override
  public long digest() {
    return store.stateHash();
  }

  @Override
  public boolean mayDiverge() {
    return true;
  }
}
