package dengine.bench.postgres;

import dengine.bench.postgres.Site.Article;
import dengine.bench.postgres.SiteLoad.Work;
import dengine.bench.tables.BenchNodes;
import dengine.fixtures.load.ClosedLoop;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.stream.LongStream;

/// The application's calls and the checks of their results, which are the same for both databases.
record SiteCalls(int authors) {

  /// One thread's access to the articles.
  interface Repository {
    Article one(long id) throws SQLException;

    List<Article> latest(int author) throws SQLException;

    void edit(long id, long changed) throws SQLException;

    long countBefore(long id) throws SQLException;

    Article atOffset(long offset) throws SQLException;
  }

  /// Executes the order `WORK POLICY THREADS MILLIS`, whose response is `CALLS NANOS EDITS`.
  String run(String[] order, IntFunction<Repository> ofThread) throws InterruptedException {
    Work work = Work.valueOf(order[0]);
    var edits = new LongAdder();
    var loop =
        ClosedLoop.blocking(
            Integer.parseInt(order[2]),
            Thread::new,
            caller -> call(ofThread.apply(caller.id()), work, edits));
    var totals = BenchNodes.requireSuccess(loop.run(Duration.ofMillis(Long.parseLong(order[3]))));
    return totals.succeeded() + " " + totals.elapsed().toNanos() + " " + edits.sum();
  }

  /// Compares whole rows and their order with the initial data, so it must precede all edits.
  String checkInitialRows(Repository repository) {
    List<Article> latest =
        LongStream.rangeClosed(1, Site.PAGE_SIZE)
            .mapToObj(i -> Article.initial((Site.ARTICLES_PER_AUTHOR - i) * authors, authors))
            .toList();
    try {
      check(repository.one(1).equals(Article.initial(1, authors)), Work.POINT);
      check(repository.latest(0).equals(latest), Work.PAGE);
    } catch (SQLException e) {
      throw new IllegalStateException("cannot read the initial rows", e);
    }
    return "checked";
  }

  private void call(Repository repository, Work work, LongAdder edits) throws SQLException {
    var random = ThreadLocalRandom.current();
    long articles = (long) authors * Site.ARTICLES_PER_AUTHOR;
    long id = random.nextLong(articles);
    int author = (int) (id % authors);
    long half = articles / 2;
    switch (work) {
      case POINT -> check(repository.one(id).author() == author, work);
      case PAGE -> {
        List<Article> page = repository.latest(author);
        check(page.size() == Site.PAGE_SIZE && page.getLast().author() == author, work);
      }
      case COMMAND -> {
        repository.edit(id, System.currentTimeMillis());
        edits.increment();
      }
      case MIXED -> {
        int tenth = random.nextInt(10);
        call(repository, tenth < 6 ? Work.POINT : tenth < 9 ? Work.PAGE : Work.COMMAND, edits);
      }
      case COUNT -> check(repository.countBefore(half) == half, work);
      case SKIP -> check(repository.atOffset(half).title().equals("title " + half), work);
      case CONSUMER -> throw new IllegalArgumentException("a consumer makes no calls");
    }
  }

  private static void check(boolean correct, Work work) {
    if (!correct) {
      throw new IllegalStateException("a " + work + " query has returned a wrong result");
    }
  }
}
