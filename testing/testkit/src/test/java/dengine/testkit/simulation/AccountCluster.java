package dengine.testkit.simulation;

import dengine.engine.Node;
import dengine.engine.NodeBuilder;
import dengine.engine.NodeOptions;
import dengine.engine.Persistence;
import dengine.engine.SnapshotOptions;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StateMachine;
import dengine.raft.Membership;
import dengine.testkit.simulation.machine.SimulatedMachine;
import dengine.testkit.simulation.machine.SystemUnderTest;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Three simulated voters that replicate a balance.
final class AccountCluster extends ScriptedCluster {

  /// Node 1 subtracts this amount instead of adding it.
  static final int MISREAD = 100;

  private final Persistence persistence;
  private final Map<Integer, Running> latest = new TreeMap<>();
  private long deposits;

  private record Running(Node node, Account account) implements SystemUnderTest.RunningNode {
    @Override
    public long position() {
      return node.appliedIndex();
    }

    @Override
    public long digest() {
      return account.balance;
    }
  }

  private static final class Account implements StateMachine {
    private final boolean misreads;
    private long balance;
    private Consumer<Throwable> corruption = unused -> {};

    Account(boolean misreads) {
      this.misreads = misreads;
    }

    @Override
    public void apply(Batch batch) {
      for (int i = 0; i < batch.size(); i++) {
        int amount = batch.isCommand(i) ? batch.command(i)[0] : 0;
        balance += misreads && amount == MISREAD ? -amount : amount;
      }
    }

    @Override
    public void onCorruption(Consumer<Throwable> report) {
      corruption = report;
    }

    @Override
    public OptionalLong digest() {
      return OptionalLong.of(balance);
    }

    @Override
    public Optional<View> view() {
      long saved = balance;
      return Optional.of(
          new View() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
              new DataOutputStream(out).writeLong(saved);
            }

            @Override
            public void close() {}
          });
    }

    @Override
    public void restore(InputStream snapshot, long index, long time) throws IOException {
      balance = new DataInputStream(snapshot).readLong();
    }
  }

  /// Starts the nodes, and makes node 1 the leader.
  ///
  /// @param powerCuts whether a crash may lose unsynced data
  AccountCluster(long seed, Persistence persistence, boolean powerCuts) {
    super(seed, powerCuts);
    this.persistence = persistence;
    startAll();
    deposit(0);
    run(100);
  }

  @Override
  public SystemUnderTest.RunningNode start(SystemUnderTest.Parts parts) {
    beforeStart.accept(parts.storage());
    Account account = new Account(parts.id() == 1);
    var identity = new MetaStore.Identity(SimulatedMachine.CLUSTER, parts.id());
    Node node =
        new NodeBuilder(identity, Membership.of(1, 2, 3))
            .address(parts.machine().address())
            .storage(parts.storage())
            .stateMachine(account)
            .transport(parts.transport())
            .clock(parts.process())
            .execution(parts.process())
            .random(random)
            .options(
                NodeOptions.DEFAULT
                    .withRaft(simulated.parameters().raft())
                    .withSnapshots(SnapshotOptions.DEFAULT.withRetention(1, 0, 0))
                    .withPersistence(persistence))
            .start();
    latest.put(parts.id(), new Running(node, account));
    return latest.get(parts.id());
  }

  @Override
  Node node(int id) {
    return latest.get(id).node;
  }

  long balance(int id) {
    return latest.get(id).account.balance;
  }

  void reportCorruption(int id) {
    latest.get(id).account.corruption.accept(new IOException("bad checksum"));
  }

  /// Returns once the deposit is acknowledged.
  void deposit(int amount) {
    long before = deposits;
    node(awaitLeader())
        .propose(
            new byte[] {(byte) amount},
            Duration.ofSeconds(5),
            (result, failure) -> deposits += failure == null ? 1 : 0);
    await(() -> deposits > before);
  }

  /// Compacts the logs of the running nodes, so that the others need a snapshot.
  void compact() {
    for (int i = 0; i < 10; i++) {
      deposit(0);
    }
    run(200);
    simulated.ids().stream()
        .filter(id -> machine(id).isUp())
        .forEach(id -> finish(node(id).snapshot()));
    run(50);
  }

  @Override
  public long successes() {
    return deposits;
  }
}
