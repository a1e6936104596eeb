package dengine.bench.postgres;

import dengine.bench.postgres.Load.Work;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Runs pgbench's loads on a service with tables, and on PostgreSQL or another build.
@Command(name = "postgres", description = "TPC-B and point queries on tables, vs PostgreSQL.")
public final class PostgresCommand extends DatabaseCommand<Load> {

  private static final List<Load> ROWS =
      List.of(
          new Load(Work.STATEMENTS, 1, 1),
          new Load(Work.STATEMENTS, 64, 64),
          new Load(Work.TPCB, 1, 1),
          new Load(Work.TPCB, 64, 64),
          new Load(Work.TPCB, 64, 1),
          new Load(Work.SIMPLE, 64, 64),
          new Load(Work.SELECT, 1, 1),
          new Load(Work.SELECT, 64, 64),
          new Load(Work.SELECT, 64, 1),
          new Load(Work.LEASE, 1, 1),
          new Load(Work.LEASE, 64, 64),
          new Load(Work.LEASE, 64, 1));

  private static final List<String> ROW_NAMES = ROWS.stream().map(Load::toString).toList();

  @Option(names = "--work", paramLabel = "ROW", split = ",", description = "What is measured.")
  List<String> work = ROW_NAMES;

  @Option(names = "--scale", paramLabel = "N", description = "Branches, of 100,000 accounts each.")
  int scale = 10;

  /// For picocli.
  public PostgresCommand() {}

  @Override
  List<Load> rows() {
    return work.stream().map(ROW_NAMES::indexOf).map(ROWS::get).toList();
  }

  @Override
  Optional<String> ownMistake() {
    if (!ROW_NAMES.containsAll(work)) {
      return Optional.of("--work is " + work + ", but the rows are " + ROW_NAMES);
    }
    return scale < 1 ? Optional.of("--scale must be at least 1") : Optional.empty();
  }

  @Override
  String title() {
    return "postgres --scale " + scale;
  }

  @Override
  Contender<Load> postgresSide(PostgresServers servers, Jvms jvms) {
    return new Pgbench(servers, scale);
  }

  @Override
  Contender<Load> clusterSide(String name, String store, Path directory, Jvms jvms) {
    return new LedgerCluster(name, store, directory, scale, jvms);
  }
}
