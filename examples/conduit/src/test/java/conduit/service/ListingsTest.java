package conduit.service;

import static org.assertj.core.api.Assertions.assertThat;

import conduit.service.Articles.SetFavorite;
import conduit.service.Listings.Feed;
import conduit.service.Listings.Listing;
import conduit.service.Listings.Search;
import conduit.service.Listings.Summary;
import conduit.service.Profiles.SetFollowing;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ListingsTest extends Site {

  private final long ada = register("ada");
  private final long bob = register("bob");
  private final long eve = register("eve");

  @BeforeEach
  void publishFiveArticles() {
    conduit.submit(new SetFavorite(eve, publish(ada, "A", "raft"), true));
    conduit.submit(new SetFavorite(eve, publish(bob, "B", "raft"), true));
    publish(eve, "C");
    conduit.submit(new SetFavorite(eve, publish(ada, "D", "java"), true));
    publish(bob, "E", "java", "raft");
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # tag, author, favorited by, titles
          ,      ,       ,             E D C B A
          raft,  ,       ,             E B A
          ,      ADA,    ,             D A
          raft,  ada,    ,             A
          ,      ,       eve,          D B A
          raft,  ,       eve,          B A
          raft,  bob,    eve,          B
          go,    ,       ,             ''
          ,      nobody, ,             ''
          ,      ,       nobody,       ''
          """)
  void aSearchAppliesAllOfItsFilters(
      @Nullable String tag, @Nullable String author, @Nullable String fan, String titles) {
    Listing found = conduit.query(new Search(null, tag, author, fan, FIRST_PAGE));

    assertThat(titlesOf(found)).isEqualTo(titles);
    assertThat(found.articlesCount()).isEqualTo(found.articles().size());
  }

  @Test
  void aWindowHasPartOfTheListAndTheCountOfAllOfIt() {
    Listing all = conduit.query(new Search(null, null, null, null, new Window(1, 2)));
    Listing favorites = conduit.query(new Search(null, null, null, "eve", new Window(2, 2)));

    assertThat(titlesOf(all)).isEqualTo("D C");
    assertThat(all.articlesCount()).isEqualTo(5);
    assertThat(titlesOf(favorites)).isEqualTo("A");
    assertThat(favorites.articlesCount()).isEqualTo(3);
  }

  @Test
  void aFeedMergesTheFollowedAuthors() {
    conduit.submit(new SetFollowing(eve, "ada", true));
    conduit.submit(new SetFollowing(eve, "bob", true));

    Listing feed = conduit.query(new Feed(eve, new Window(1, 20)));

    assertThat(titlesOf(feed)).isEqualTo("D B A");
    assertThat(feed.articlesCount()).isEqualTo(4);
    assertThat(conduit.query(new Feed(ada, FIRST_PAGE)).articles()).isEmpty();
  }

  private static String titlesOf(Listing listing) {
    return String.join(" ", listing.articles().stream().map(Summary::title).toList());
  }
}
