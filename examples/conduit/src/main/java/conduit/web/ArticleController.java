package conduit.web;

import static com.fasterxml.jackson.annotation.Nulls.AS_EMPTY;
import static com.fasterxml.jackson.annotation.Nulls.FAIL;
import static org.springframework.http.MediaType.APPLICATION_JSON_VALUE;

import com.fasterxml.jackson.annotation.JsonRootName;
import com.fasterxml.jackson.annotation.JsonSetter;
import conduit.service.Articles.ArticleView;
import conduit.service.Articles.DeleteArticle;
import conduit.service.Articles.EditArticle;
import conduit.service.Articles.GetArticle;
import conduit.service.Articles.Publish;
import conduit.service.Articles.SetFavorite;
import conduit.service.Listings.Feed;
import conduit.service.Listings.Listing;
import conduit.service.Listings.Search;
import conduit.service.Mail;
import conduit.service.Tags.PopularTags;
import conduit.service.Window;
import dengine.api.service.ServiceClient;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/// Articles, with their favorites and tags. Any instance can serve any request: it forwards
/// commands to the leader, and a query sees every write that was acknowledged before it began.
@RestController
@RequestMapping(path = "/api", produces = APPLICATION_JSON_VALUE)
final class ArticleController {

  @JsonRootName("article")
  record NewArticle(
      @JsonSetter(nulls = AS_EMPTY) String title,
      @JsonSetter(nulls = AS_EMPTY) String description,
      @JsonSetter(nulls = AS_EMPTY) String body,
      @JsonSetter(nulls = AS_EMPTY) List<String> tagList) {}

  /// A class instead of a record, for the same reason as [UserController.AccountChanges].
  @JsonRootName("article")
  static final class ArticleChanges {
    @JsonSetter(nulls = AS_EMPTY)
    @Nullable String title;

    @JsonSetter(nulls = AS_EMPTY)
    @Nullable String description;

    @JsonSetter(nulls = AS_EMPTY)
    @Nullable String body;

    @JsonSetter(nulls = FAIL)
    @Nullable List<String> tagList;
  }

  private final ServiceClient<Mail> conduit;

  ArticleController(ServiceClient<Mail> conduit) {
    this.conduit = conduit;
  }

  @GetMapping("/articles")
  Listing search(
      @AuthenticationPrincipal @Nullable Long viewer,
      @RequestParam @Nullable String tag,
      @RequestParam @Nullable String author,
      @RequestParam @Nullable String favorited,
      @RequestParam(defaultValue = "0") int offset,
      @RequestParam(defaultValue = "20") int limit) {
    return conduit.query(new Search(viewer, tag, author, favorited, new Window(offset, limit)));
  }

  @GetMapping("/articles/feed")
  Listing feed(
      @AuthenticationPrincipal long user,
      @RequestParam(defaultValue = "0") int offset,
      @RequestParam(defaultValue = "20") int limit) {
    return conduit.query(new Feed(user, new Window(offset, limit)));
  }

  @PostMapping("/articles")
  @ResponseStatus(HttpStatus.CREATED)
  Map<String, ArticleView> publish(
      @AuthenticationPrincipal long user, @RequestBody NewArticle form) {
    var command = new Publish(user, form.title(), form.description(), form.body(), form.tagList());
    return Map.of("article", conduit.submit(command));
  }

  @GetMapping("/articles/{slug}")
  Map<String, ArticleView> get(
      @AuthenticationPrincipal @Nullable Long viewer, @PathVariable String slug) {
    return Map.of("article", conduit.query(new GetArticle(viewer, slug)));
  }

  @PutMapping("/articles/{slug}")
  Map<String, ArticleView> edit(
      @AuthenticationPrincipal long user,
      @PathVariable String slug,
      @RequestBody ArticleChanges form) {
    var command =
        new EditArticle(user, slug, form.title, form.description, form.body, form.tagList);
    return Map.of("article", conduit.submit(command));
  }

  @DeleteMapping("/articles/{slug}")
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void delete(@AuthenticationPrincipal long user, @PathVariable String slug) {
    conduit.submit(new DeleteArticle(user, slug));
  }

  @PostMapping("/articles/{slug}/favorite")
  Map<String, ArticleView> favorite(@AuthenticationPrincipal long user, @PathVariable String slug) {
    return Map.of("article", conduit.submit(new SetFavorite(user, slug, true)));
  }

  @DeleteMapping("/articles/{slug}/favorite")
  Map<String, ArticleView> unfavorite(
      @AuthenticationPrincipal long user, @PathVariable String slug) {
    return Map.of("article", conduit.submit(new SetFavorite(user, slug, false)));
  }

  @GetMapping("/tags")
  Map<String, List<String>> tags() {
    return Map.of("tags", conduit.query(new PopularTags()));
  }
}
