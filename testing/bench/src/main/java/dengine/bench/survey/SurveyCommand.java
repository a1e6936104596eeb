package dengine.bench.survey;

import dengine.bench.measure.Report;
import dengine.bench.postgres.PostgresServers;
import dengine.engine.file.PortableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Runs the rows of the survey on each store, with a large input and with a tenth of it.
@Command(name = "survey", description = "Many features on one node, each vs a reference.")
public final class SurveyCommand implements Callable<Integer> {

  private static final int MIN_ROWS = 2000;

  enum Work {
    QUERY,
    SUM,
    FIND,
    MERGE,
    LOOKUP,
    EXPORT,
    RESTORE,
    DELETE,
    IMPORT,
    INDEX,
    REPLAY,
    KEYS,
    CONSUMERS,
    JOBS,
    PAGING,
    WATCH,
    GET,
    TLS,
    PERMISSIONS,
    USERS
  }

  @Option(
      names = "--work",
      paramLabel = "KIND",
      split = ",",
      description = "What is measured. KEYS are idempotency keys.")
  List<Work> work = List.of(Work.values());

  @Option(names = "--store", paramLabel = "STORE", split = ",", description = "Our stores.")
  List<String> stores = List.of("memory", "rocksdb");

  @Option(
      names = "--rows",
      paramLabel = "N",
      description = "The rows of the large table. The other inputs are in proportion.")
  int rows = Trial.STANDARD_ROWS;

  @Option(
      names = "--millis",
      paramLabel = "MS",
      description = "How long the sides of a row take turns. The small input gets a third of it.")
  int millis = 1500;

  @Option(
      names = "--postgres",
      paramLabel = "DIRECTORY",
      description = "PostgreSQL's programs. By default, the newest in /usr/lib/postgresql.")
  @Nullable Path postgres;

  @Option(names = "--etcd", paramLabel = "PROGRAM", description = "The reference of USERS.")
  @Nullable String etcd;

  @Option(
      names = "--baseline",
      paramLabel = "LAUNCHER",
      description = "Another bin/dengine, as the reference of GET instead of psql.")
  @Nullable String baseline;

  @Option(
      names = "--dir",
      paramLabel = "PATH",
      description = "Where the data is kept during the run.")
  Path dir = Path.of(System.getProperty("java.io.tmpdir"));

  /// For picocli.
  public SurveyCommand() {}

  @Override
  public Integer call() throws Exception {
    Optional<String> mistake = mistake();
    if (mistake.isPresent()) {
      System.err.println(mistake.get());
      return 64;
    }
    Path directory = Files.createTempDirectory(dir, "dengine-bench-");
    // PostgreSQL may run as another user.
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
    Path programs = PostgresServers.findPrograms(postgres).orElseThrow();
    var server =
        new PostgresServers(programs, directory.resolve("postgres"), /* hasStandbys= */ false);
    // A hook also runs after Ctrl-C.
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> cleanUp(server, directory), "delete-data"));
    server.start();
    for (String store : stores) {
      survey(store, server, Files.createTempDirectory(directory, store));
    }
    new Report("testing/bench/run survey --rows %s --millis %s".formatted(rows, millis))
        .finish(null);
    return 0;
  }

  private Optional<String> mistake() {
    if (rows < MIN_ROWS) {
      return Optional.of("--rows must be at least " + MIN_ROWS);
    }
    if (etcd == null && work.contains(Work.USERS)) {
      return Optional.of("pass --etcd, or select rows other than users with --work");
    }
    return PostgresServers.findPrograms(postgres).isEmpty()
        ? Optional.of("cannot find PostgreSQL; pass the directory of its initdb with --postgres")
        : Optional.empty();
  }

  /// The large input comes first, so that the small one is not slowed down by cold code. That would
  /// hide a growth that is worse than linear.
  private void survey(String store, PostgresServers server, Path directory) throws Exception {
    Results results = new Results(store);
    Duration time = Duration.ofMillis(millis);
    try (var large = new Trial(store, rows, directory, server, results, time);
        var small = new Trial(store, rows / 10, directory, server, results, time.dividedBy(3))) {
      for (Work each : work.stream().distinct().toList()) {
        run(each, large);
        run(each, small);
      }
    }
    PortableFiles.deleteTree(directory);
  }

  private void run(Work each, Trial trial) throws Exception {
    switch (each) {
      case QUERY -> new Queries(trial).range();
      case SUM -> new Queries(trial).sum();
      case FIND -> new Queries(trial).find();
      case MERGE -> new Queries(trial).merge();
      case LOOKUP -> new Queries(trial).lookup();
      case EXPORT -> new BulkWork(trial).exportCsv();
      case RESTORE -> new BulkWork(trial).restore();
      case DELETE -> new BulkWork(trial).delete();
      case IMPORT -> new BulkWork(trial).importCsv();
      case INDEX -> new BulkWork(trial).buildIndex();
      case REPLAY -> new BulkWork(trial).replay();
      case KEYS -> new Commands(trial).withKeys();
      case CONSUMERS -> new Commands(trial).consumers();
      case JOBS -> new Commands(trial).jobs();
      case PAGING -> new KeyWork(trial).reversedPaging();
      case WATCH -> new KeyWork(trial).watch();
      case GET -> new KeyWork(trial).get(baseline);
      case TLS -> new Security(trial).tls();
      case PERMISSIONS -> new Security(trial).permissions();
      case USERS -> new Security(trial).addUsers(Objects.requireNonNull(etcd));
    }
  }

  private static void cleanUp(PostgresServers server, Path directory) {
    server.close();
    try {
      PortableFiles.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot delete " + directory, e);
    }
  }
}
