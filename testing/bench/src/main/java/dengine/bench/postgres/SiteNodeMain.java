package dengine.bench.postgres;

import dengine.api.ReadPolicy;
import dengine.bench.postgres.Site.Article;
import dengine.bench.tables.BenchNodes;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.fixtures.load.ClosedLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// One instance of the application of a [SiteCluster], with its node and its callers.
///
/// Arguments: all addresses, its id, its listen address, the store, the directory, the number of
/// authors, whether queries run on the calling thread, and whether the consumer takes batches.
public final class SiteNodeMain {

  private final EmbeddedEngine engine;
  private final EmbeddedService<Site, Site.Notice> site;
  private final SiteCalls calls;
  private final SlowConsumer consumer;

  private SiteNodeMain(String[] arguments) {
    var config =
        new BenchNodes(arguments[0], arguments[1])
            .config(Path.of(arguments[4]), arguments[1])
            .set("cluster.listen_address", arguments[2])
            .set("storage.state_machine", arguments[3])
            .set("raft.general_raft_timeout_duration_in_ms", "120s");
    var service =
        Boolean.parseBoolean(arguments[6]) ? Site.SERVICE.queriesOnCallingThread() : Site.SERVICE;
    engine = EmbeddedEngine.builder(config.build()).service(service).start();
    site = engine.service(service);
    calls = new SiteCalls(Integer.parseInt(arguments[5]));
    consumer = new SlowConsumer(site, Boolean.parseBoolean(arguments[7]));
  }

  /// Runs until its input ends.
  public static void main(String[] arguments) throws IOException, InterruptedException {
    BenchNodes.serve(() -> new SiteNodeMain(arguments)::execute);
  }

  private String execute(String[] order) throws InterruptedException {
    return switch (order[0]) {
      case "fill" -> fill();
      case "check" -> calls.checkInitialRows(new Embedded(site, ReadPolicy.LINEARIZABLE));
      case "audit" -> site.read(Site::totalEdits).toString();
      case "catch-up" -> {
        var _ = site.read(state -> state.edits().size());
        yield engine.isLeader() ? "leader" : "follower";
      }
      case "hand-over" -> BenchNodes.handOver(engine);
      case "CONSUMER" -> consumer.run(Duration.ofMillis(Long.parseLong(order[3])));
      default -> {
        var repository = new Embedded(site, ReadPolicy.valueOf(order[1]));
        yield calls.run(order, _ -> repository);
      }
    };
  }

  private String fill() throws InterruptedException {
    ClosedLoop.futures(
            16,
            caller ->
                site.submitAsync(
                    new Site.Fill(caller.sequence() * Site.ARTICLES_PER_AUTHOR, calls.authors())))
        .fill(calls.authors());
    return "filled";
  }

  private record Embedded(EmbeddedService<Site, Site.Notice> site, ReadPolicy policy)
      implements SiteCalls.Repository {
    @Override
    public Article one(long id) {
      return site.query(new Site.One(id), policy);
    }

    @Override
    public List<Article> latest(int author) {
      return site.query(new Site.Latest(author), policy);
    }

    @Override
    public void edit(long id, long changed) {
      var _ = site.submit(new Site.Edit(id, changed));
    }

    @Override
    public long countBefore(long id) {
      return site.query(new Site.CountBefore(id), policy);
    }

    @Override
    public Article atOffset(long offset) {
      return site.query(new Site.AtOffset(offset), policy);
    }
  }
}
