package dengine.testkit.simulation;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dengine.api.service.ChangePage;
import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.api.service.Subscription;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.embedded.EngineConfig;
import dengine.embedded.EngineTables;
import dengine.embedded.MemberAddress;
import dengine.engine.Completion;
import dengine.engine.Node;
import dengine.engine.spi.StateMachine.Batch;
import dengine.kv.KeyValueStore;
import dengine.kv.memory.KvStore;
import dengine.kv.rows.RowSpace;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.tables.Tuning;
import dengine.tables.call.Capacities;
import dengine.tables.runner.RunnerHost;
import dengine.tables.tools.Mirrors;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import dengine.testkit.simulation.workload.ForwardingHost;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Runs a service with tables on nodes whose rows can be damaged.
final class DamagedRowsCluster extends ScriptedCluster {
  static final String ACCOUNT = "lovelace";

  /// The amount that a [#misapplying] node has stored instead of [#MISAPPLIED].
  static final long WRONG = 666_666;

  static final long MISAPPLIED = 777_777;

  private static final String CONSUMER = "receipts";

  /// The flag of a record with checksums, and the distance from that flag to the key.
  private static final int CHECKED = 4;

  private static final int FLAGS_BEFORE_KEY = 2;

  enum Bug {
    NONE,
    CHECKSUM_IS_NOT_VERIFIED,
    CONSUMERS_ARE_NOT_REWOUND
  }

  record Pay(long amount) implements Command<Long> {}

  record Balance() implements Query<Long> {}

  record Paid(long paid) {}

  record Bank(Table<String, Long> accounts) {}

  private static final Service<Bank, Paid> SERVICE =
      Service.transactional("bank", Bank.class, Paid.class)
          .command(
              Pay.class,
              (bank, pay, context) -> {
                bank.accounts.update(ACCOUNT, 0L, balance -> balance + pay.amount);
                context.publish(new Paid(pay.amount));
                return bank.accounts.get(ACCOUNT).orElseThrow();
              })
          .query(Balance.class, (bank, query) -> bank.accounts.get(ACCOUNT).orElse(0L))
          .mirrored();

  private record Running(EmbeddedEngine engine, KvStore store)
      implements SystemUnderTest.RunningNode {
    @Override
    public Node node() {
      return engine.node();
    }

    @Override
    public long position() {
      return node().appliedIndex();
    }

    @Override
    public long digest() {
      return 0;
    }

    @Override
    public boolean mayDiverge() {
      return true;
    }
  }

  final List<Long> acknowledged = new ArrayList<>();
  final List<Long> consumed = new ArrayList<>();

  /// The node that stores a wrong event or balance, with a valid checksum.
  int misapplying;

  private boolean runsService = true;
  private final Bug bug;
  private final Map<Integer, Running> latest = new TreeMap<>();
  private long highestPosition;

  DamagedRowsCluster(long seed, Bug bug) {
    super(seed, false);
    this.bug = bug;
    startAll();
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    List<MemberAddress> members =
        simulated.ids().stream().map(it -> MemberAddress.voter(it, machine(it).address())).toList();
    EngineConfig config =
        EngineConfig.of(parts.id(), members, parts.directory())
            .withClusterId(SimulatedMachine.CLUSTER)
            .withRaft(simulated.parameters().raft());
    KvStore store = new KvStore(config.limits());
    var builder = EmbeddedEngine.builder(config);
    EmbeddedEngine engine =
        (runsService ? builder.service(SERVICE) : builder)
            .store(unreliable(parts.id(), store))
            .tuning(new Tuning(Capacities.STANDARD, it -> bug == Bug.NONE ? it : new BuggyHost(it)))
            .openStorage(parts.storage())
            .transport(parts.transport())
            .clock(parts.process())
            .execution(parts.process())
            .random(random)
            .addedByOthers()
            .start();
    if (runsService) {
      engine.service(SERVICE).consume(CONSUMER, event -> consumed.add(event.value().paid));
    }
    latest.put(parts.id(), new Running(engine, store));
    return latest.get(parts.id());
  }

  private KeyValueStore unreliable(int id, KvStore store) {
    return proxy(
        KeyValueStore.class,
        (proxy, method, arguments) ->
            id == misapplying && method.getName().equals("apply")
                ? invoke(method, store, withWrongAmount((Batch) arguments[0]))
                : invoke(method, store, arguments));
  }

  private static Batch withWrongAmount(Batch batch) {
    return proxy(
        Batch.class,
        (proxy, method, arguments) -> {
          Object result = invoke(method, batch, arguments);
          return result instanceof byte[] command
              ? new String(command, ISO_8859_1)
                  .replace(Long.toString(MISAPPLIED), Long.toString(WRONG))
                  .getBytes(ISO_8859_1)
              : result;
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler calls) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
  }

  private static Object invoke(Method method, Object target, Object... arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException thrown) {
      throw thrown.getCause();
    }
  }

  /// Flips a bit in each of a node's rows that contains a text, in the first byte of that text.
  void flipBit(int id, String text) {
    List<byte[]> arrays = new ArrayList<>();
    findArrays(latest.get(id).store, Collections.newSetFromMap(new IdentityHashMap<>()), arrays);
    String rowSpace = new String(RowSpace.prefix(SERVICE.name()), ISO_8859_1);
    for (byte[] array : arrays) {
      String content = new String(array, ISO_8859_1);
      for (int at = content.indexOf(text); at >= 0; at = content.indexOf(text, at + 1)) {
        int key = content.lastIndexOf(rowSpace, at);
        if (key >= FLAGS_BEFORE_KEY) {
          array[at] ^= 8;
          if (bug == Bug.CHECKSUM_IS_NOT_VERIFIED) {
            array[key - FLAGS_BEFORE_KEY] &= ~CHECKED;
          }
        }
      }
    }
  }

  private static void findArrays(Object object, Set<Object> seen, List<byte[]> found) {
    if (object == null || !seen.add(object)) {
      return;
    }
    if (object instanceof byte[] bytes) {
      found.add(bytes);
    } else if (object instanceof Object[] array) {
      for (Object element : array) {
        findArrays(element, seen, found);
      }
    } else if (object instanceof KvStore || object.getClass().getName().contains(".kv.memory.")) {
      for (Field field : object.getClass().getDeclaredFields()) {
        try {
          findArrays(field.trySetAccessible() ? field.get(object) : null, seen, found);
        } catch (IllegalAccessException impossible) {
          throw new LinkageError(field.toString(), impossible);
        }
      }
    }
  }

  @Override
  Node node(int id) {
    return latest.get(id).node();
  }

  int repairs(int id) {
    return node(id).replicas().member(id).orElseThrow().repairs();
  }

  /// Starts a call on a node, and waits for its end.
  <T> CompletableFuture<T> call(
      int id, Function<EmbeddedService<Bank, Paid>, CompletableFuture<T>> call) {
    var service = latest.get(id).engine.service(SERVICE);
    return on(id, () -> call.apply(service));
  }

  void restartWithoutService() {
    runsService = false;
    simulated.ids().forEach(id -> machine(id).crash());
    simulated.ids().forEach(id -> machine(id).start());
    run(3000);
    elect(1);
  }

  /// Makes a node's state differ from the others'.
  void misapplyKey(int id) {
    misapplying = id;
    on(1, () -> latest.get(1).engine.client().async().put("key", "" + MISAPPLIED)).join();
    run(100);
    misapplying = 0;
  }

  /// Reads the next page of a mirror.
  ChangePage changes(int id, String position) {
    var request = new Mirrors.Request(position, List.of(), table -> {}, Duration.ZERO, 1 << 20);
    var bank = EngineTables.stored(latest.get(id).engine, SERVICE.name());
    return on(id, () -> bank.changes(request, Duration.ofSeconds(5))).join();
  }

  private <T> CompletableFuture<T> on(int id, Supplier<CompletableFuture<T>> call) {
    List<CompletableFuture<T>> started = new ArrayList<>();
    machine(id).run(machine(id).process(), () -> started.add(call.get()));
    await(() -> !started.isEmpty() && started.getFirst().isDone());
    return started.getFirst();
  }

  /// Returns the new balance.
  long pay(int id, long amount) {
    long balance = call(id, bank -> bank.submitAsync(new Pay(amount))).join();
    acknowledged.add(amount);
    return balance;
  }

  Subscription subscribe(int id, List<Long> heard) {
    return call(
            id,
            bank ->
                CompletableFuture.completedFuture(
                    bank.subscribe(0, event -> heard.add(event.value().paid))))
        .join();
  }

  @Override
  public long successes() {
    return acknowledged.size();
  }

  private final class BuggyHost extends ForwardingHost {
    BuggyHost(RunnerHost node) {
      super(node);
    }

    /// The consumer's position follows its name in the header.
    @Override
    public void propose(byte[] command, Completion completion) {
      int name = new String(command, ISO_8859_1).indexOf(CONSUMER);
      if (bug == Bug.CONSUMERS_ARE_NOT_REWOUND && name >= 0) {
        ByteBuffer batch = ByteBuffer.wrap(command);
        highestPosition = Math.max(highestPosition, batch.getLong(name + CONSUMER.length()));
        batch.putLong(name + CONSUMER.length(), highestPosition);
      }
      super.propose(command, completion);
    }
  }
}
