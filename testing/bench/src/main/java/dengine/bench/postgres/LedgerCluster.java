package dengine.bench.postgres;

import dengine.bench.postgres.Load.Work;
import dengine.bench.tables.LoadProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Three embedded nodes with a [Ledger], and their callers, in four JVMs.
final class LedgerCluster implements Contender<Load> {

  private static final Duration LEAD_IN = Duration.ofMillis(500);
  private static final int WARM_UP_PASSES = 3;

  private final String name;
  private final String store;
  private final Path directory;
  private final int branches;
  private final Jvms jvms;

  private long acknowledged;

  LedgerCluster(String name, String store, Path parent, int branches, Jvms jvms) {
    this.name = name;
    this.store = store;
    this.directory = parent.resolve(name);
    this.branches = branches;
    this.jvms = jvms;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public void start() {
    String addresses = LoadProcess.addresses(3);
    for (String id : List.of("1", "2", "3")) {
      jvms.startNode(LedgerNodeMain.class, addresses, id, store, directory.toString());
    }
    jvms.startClient(LedgerClientMain.class, addresses, String.valueOf(branches));
    awaitReady();
    jvms.client().order("fill");
  }

  @Override
  public Processes processes() {
    return jvms.processes();
  }

  @Override
  public void awaitReady() {
    jvms.awaitFirstNodeLeads();
  }

  @Override
  public Load equivalent(Load row) {
    return row.work() == Work.STATEMENTS
        ? new Load(Work.TPCB, row.callers(), row.connections())
        : row;
  }

  /// The loads alternate, because a new one invalidates code that was compiled for the others.
  @Override
  public void warmUp(List<Load> loads, Duration time) {
    for (int pass = 0; pass < WARM_UP_PASSES; pass++) {
      loads.forEach(load -> run(load, time.dividedBy((long) WARM_UP_PASSES * loads.size())));
    }
  }

  @Override
  public Usage measure(Load load, int seconds) {
    run(load, LEAD_IN);
    Usage before = cpuSoFar();
    return run(load, Duration.ofSeconds(seconds)).plus(cpuSoFar().since(before));
  }

  @Override
  public long verify() {
    Audit.check(
        name,
        jvms.nodes().stream().map(node -> Audit.parse(node.order("audit"))).toList(),
        acknowledged);
    return acknowledged;
  }

  @Override
  public void close() {
    jvms.close();
  }

  private Usage run(Load load, Duration time) {
    String order =
        "%s %s %s %s".formatted(load.work(), load.callers(), load.connections(), time.toMillis());
    String[] response = jvms.client().order(order).split(" ", -1);
    long operations = Long.parseLong(response[0]);
    if (load.work().writes()) {
      acknowledged += operations;
    }
    return new Usage((double) operations, Long.parseLong(response[1]) / 1e9, 0, 0, 0);
  }

  private Usage cpuSoFar() {
    double client = Processes.of(List.of(jvms.client())).cpuSeconds();
    return new Usage(
        0, 0, Processes.of(jvms.nodes()).cpuSeconds(), client, processes().jitSeconds());
  }
}
