package dengine.bench.postgres;

import dengine.bench.postgres.SiteLoad.Work;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Compares an application's calls to its embedded node with the same calls through JDBC.
@Command(name = "jdbc", description = "Embedded calls of a service, vs JDBC calls to PostgreSQL.")
public final class JdbcCommand extends DatabaseCommand<SiteLoad> {

  private static final String ROW_FORMAT =
      "WORK-CALLERS[-lease|-eventual] or consumer-leader. WORK is point, page, command, mixed,"
          + " count or skip. CALLERS is leader or follower (one thread), or all (48 threads).";

  @Option(names = "--work", paramLabel = "ROW", split = ",", description = ROW_FORMAT)
  List<String> work =
      List.of(
          "mixed-all",
          "point-all",
          "page-all",
          "command-all",
          "point-leader",
          "point-follower",
          "point-follower-eventual",
          "command-leader");

  @Option(names = "--authors", paramLabel = "N", description = "Authors, with 100 articles each.")
  int authors = 1000;

  @Option(
      names = "--calling-thread",
      description = "This build's service declares queriesOnCallingThread(). A baseline does not.")
  boolean callingThread;

  @Option(
      names = "--round-trip",
      paramLabel = "MS",
      description = "Delay the traffic between the nodes, so that a round trip takes this long.")
  int roundTripMillis;

  /// For picocli.
  public JdbcCommand() {}

  @Override
  List<SiteLoad> rows() {
    return work.stream().flatMap(name -> SiteLoad.named(name).stream()).toList();
  }

  @Override
  Optional<String> ownMistake() {
    if (rows().size() != work.size()) {
      return Optional.of("--work is " + work + ", but a row is " + ROW_FORMAT);
    }
    if (authors < 1 || roundTripMillis < 0) {
      return Optional.of("--authors must be at least 1, and --round-trip at least 0");
    }
    boolean consumes = rows().stream().anyMatch(row -> row.work() == Work.CONSUMER);
    return usesPostgres() && (consumes || roundTripMillis > 0)
        ? Optional.of("consumer-leader and --round-trip need --baseline or --alone")
        : Optional.empty();
  }

  @Override
  String title() {
    return "jdbc --authors %s --round-trip %s%s"
        .formatted(authors, roundTripMillis, callingThread ? " --calling-thread" : "");
  }

  @Override
  Contender<SiteLoad> postgresSide(PostgresServers servers, Jvms jvms) {
    return new JdbcSite(servers, jvms, authors);
  }

  @Override
  Contender<SiteLoad> clusterSide(String name, String store, Path directory, Jvms jvms) {
    var settings =
        new SiteCluster.Settings(
            store,
            directory.resolve(name),
            authors,
            callingThread && !jvms.runBaseline(),
            Duration.ofMillis(roundTripMillis));
    return new SiteCluster(name, settings, jvms);
  }
}
