package dengine.bench.postgres;

import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.machine.Context;
import dengine.machine.Row;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import java.time.Duration;
import java.util.List;

/// A website's articles, and the number of edits for each author.
record Site(Table<Long, Article> articles, Table<Integer, Long> edits) {

  static final int ARTICLES_PER_AUTHOR = 100;
  static final int PAGE_SIZE = 20;
  static final String SUMMARY = "x".repeat(160);

  private static final TableIndex BY_AUTHOR = TableIndex.on("articles", "author", "changed");

  record Article(int author, long changed, String title, String summary) {
    static Article initial(long id, int authors) {
      return new Article((int) (id % authors), id, "title " + id, SUMMARY);
    }
  }

  /// Creates [#ARTICLES_PER_AUTHOR] consecutive articles.
  record Fill(long from, int authors) implements Command<Void> {}

  record Edit(long id, long changed) implements Command<Long> {}

  record Announce(long from, int count) implements Command<Void> {}

  record Notice(long number) {}

  record One(long id) implements Query<Article> {}

  record Latest(int author) implements Query<List<Article>> {}

  record CountBefore(long id) implements Query<Long> {}

  record AtOffset(long offset) implements Query<Article> {}

  static final Service<Site, Notice> SERVICE =
      Service.transactional("site", Site.class, Notice.class)
          .index(BY_AUTHOR)
          .action(Fill.class, (site, fill, _) -> site.fill(fill))
          .command(Edit.class, (site, edit, _) -> site.edit(edit))
          .action(Announce.class, (_, announce, context) -> announce(announce, context))
          .query(One.class, (site, one) -> site.articles.get(one.id).orElseThrow())
          .query(Latest.class, Site::latest)
          .query(CountBefore.class, (site, count) -> site.articles.rows().before(count.id).count())
          .query(AtOffset.class, Site::atOffset)
          .timeLimit(Duration.ofMinutes(1));

  long totalEdits() {
    return edits.rows().stream().mapToLong(Row::value).sum();
  }

  private void fill(Fill fill) {
    for (long id = fill.from; id < fill.from + ARTICLES_PER_AUTHOR; id++) {
      articles.put(id, Article.initial(id, fill.authors));
    }
  }

  private long edit(Edit edit) {
    Article edited =
        articles.update(
            edit.id, old -> new Article(old.author, edit.changed, old.title, old.summary));
    return edits.update(edited.author, 0L, count -> count + 1);
  }

  private static void announce(Announce announce, Context<Notice> context) {
    for (int i = 0; i < announce.count; i++) {
      context.publish(new Notice(announce.from + i));
    }
  }

  private List<Article> latest(Latest latest) {
    return articles.by(BY_AUTHOR, latest.author).reversed().limit(PAGE_SIZE).stream()
        .map(Row::value)
        .toList();
  }

  private Article atOffset(AtOffset at) {
    return articles.rows().skip(at.offset).first().orElseThrow().value();
  }
}
