package dengine.bench.postgres;

import dengine.bench.postgres.Load.Work;
import dengine.fixtures.process.ChildProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Runs pgbench against [PostgresServers], always with prepared statements.
final class Pgbench implements Contender<Load> {

  /// The contended rows come last, so that their locks are held as briefly as possible.
  private static final String PROCEDURE =
      """
      CREATE PROCEDURE deposit(account int, teller int, branch int, amount int, INOUT result int)
      LANGUAGE plpgsql AS $body$
      BEGIN
        UPDATE pgbench_accounts SET abalance = abalance + amount WHERE aid = account
          RETURNING abalance INTO result;
        INSERT INTO pgbench_history VALUES (teller, branch, account, amount, now());
        IF teller <> 0 THEN
          UPDATE pgbench_tellers SET tbalance = tbalance + amount WHERE tid = teller;
          UPDATE pgbench_branches SET bbalance = bbalance + amount WHERE bid = branch;
        END IF;
      END $body$
      """;

  private static final String AUDIT =
      """
      SELECT * FROM
        (SELECT count(*), coalesce(sum(delta), 0) FROM pgbench_history) h,
        (SELECT coalesce(sum(delta), 0) FROM pgbench_history WHERE tid <> 0) ht,
        (SELECT sum(abalance) FROM pgbench_accounts) a,
        (SELECT sum(tbalance) FROM pgbench_tellers) t,
        (SELECT sum(bbalance) FROM pgbench_branches) b
      """;

  private static final Pattern PROGRESS = Pattern.compile("progress: (\\S+) s, (\\S+) tps");
  private static final Pattern PROCESSED =
      Pattern.compile("transactions actually processed: (\\d+)");
  private static final int MAX_WARM_UP_SECONDS = 3;

  private final PostgresServers servers;
  private final int branches;
  private long acknowledged;

  Pgbench(PostgresServers servers, int branches) {
    this.servers = servers;
    this.branches = branches;
  }

  @Override
  public String name() {
    return "PostgreSQL";
  }

  @Override
  public void start() throws IOException {
    servers.start();
    servers.run("pgbench", "--initialize", "--quiet", "--scale=" + branches);
    servers.sql(0, PROCEDURE);
    servers.write("tpcb.sql", script("random(1, " + branches * Ledger.TELLERS_PER_BRANCH + ")"));
    servers.write("simple.sql", script(String.valueOf(Ledger.NO_TELLER)));
  }

  @Override
  public Processes processes() {
    return servers.processes();
  }

  @Override
  public void awaitReady() {
    servers.awaitStandbys();
  }

  @Override
  public Load equivalent(Load row) {
    return new Load(row.work().writes() ? row.work() : Work.SELECT, row.callers(), row.callers());
  }

  /// There is no code to compile, but the first update of a full page is expensive.
  @Override
  public void warmUp(List<Load> loads, Duration time) {
    Work work = loads.stream().anyMatch(load -> load.work().writes()) ? Work.SIMPLE : Work.SELECT;
    measure(new Load(work, 16, 16), Math.clamp(time.toSeconds(), 1, MAX_WARM_UP_SECONDS));
  }

  /// Measures between two progress reports. This leaves out the time in which backends start and
  /// fill their caches, and the time in which they exit.
  @Override
  public Usage measure(Load load, int seconds) {
    int leadIn = load.callers() == 1 ? 1 : 2;
    int end = leadIn + seconds + 1;
    List<Usage> readings = new ArrayList<>();
    try (ChildProcess pgbench = launch(load, end)) {
      for (var line = pgbench.nextLine(PATIENCE);
          line.isPresent();
          line = pgbench.nextLine(PATIENCE)) {
        Matcher progress = PROGRESS.matcher(line.get());
        double time = progress.find() ? Double.parseDouble(progress.group(1)) : 0;
        if (time >= leadIn && time < end) {
          Usage last = readings.isEmpty() ? Usage.NONE : readings.getLast();
          double added = Double.parseDouble(progress.group(2)) * (time - last.elapsed());
          double clientCpu = pgbench.cpuTime().toNanos() / 1e9;
          readings.add(
              new Usage(last.operations() + added, time, processes().cpuSeconds(), clientCpu, 0));
        }
      }
      String output = String.join("\n", pgbench.seen());
      Matcher processed = PROCESSED.matcher(output);
      if (pgbench.awaitExit() != 0 || !processed.find() || readings.size() < 2) {
        throw new IllegalStateException(
            "pgbench did not complete a slot of " + load + ":\n" + output);
      }
      if (load.work().writes()) {
        acknowledged += Long.parseLong(processed.group(1));
      }
    }
    return readings.getLast().since(readings.getFirst());
  }

  @Override
  public long verify() {
    Audit.check(
        name(),
        Stream.of(0, 1, 2).map(server -> Audit.parse(servers.sql(server, AUDIT))).toList(),
        acknowledged);
    return acknowledged;
  }

  @Override
  public void close() {
    servers.close();
  }

  private String script(String teller) {
    return """
        \\set account random(1, %s)
        \\set teller %s
        \\set branch random(1, %s)
        \\set amount random(%s, %s)
        CALL deposit(:account, :teller, :branch, :amount, NULL);
        """
        .formatted(
            branches * Ledger.ACCOUNTS_PER_BRANCH,
            teller,
            branches,
            -Ledger.MAX_AMOUNT,
            Ledger.MAX_AMOUNT);
  }

  private ChildProcess launch(Load load, int seconds) {
    String script =
        switch (load.work()) {
          case STATEMENTS -> "--builtin=tpcb-like";
          case TPCB -> "--file=tpcb.sql";
          case SIMPLE -> "--file=simple.sql";
          case SELECT, LEASE -> "--builtin=select-only";
        };
    if (load.work().writes()) {
      // pgbench does this by default, but it would also empty the history, which the audit needs.
      servers.sql(0, "VACUUM pgbench_tellers, pgbench_branches");
    }
    int threads = Math.min(load.callers(), Runtime.getRuntime().availableProcessors());
    return servers
        .program(
            "pgbench",
            script,
            "--no-vacuum",
            "--protocol=prepared",
            "--progress=1",
            "--client=" + load.callers(),
            "--jobs=" + threads,
            "--time=" + seconds)
        .start();
  }
}
