package conduit.web;

import static com.fasterxml.jackson.annotation.Nulls.AS_EMPTY;
import static org.springframework.http.MediaType.APPLICATION_JSON_VALUE;

import com.fasterxml.jackson.annotation.JsonRootName;
import com.fasterxml.jackson.annotation.JsonSetter;
import conduit.service.Comments.AddComment;
import conduit.service.Comments.CommentView;
import conduit.service.Comments.DeleteComment;
import conduit.service.Comments.ListComments;
import conduit.service.Mail;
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
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/// The comments on an article.
@RestController
@RequestMapping(path = "/api/articles/{slug}/comments", produces = APPLICATION_JSON_VALUE)
final class CommentController {

  @JsonRootName("comment")
  record CommentForm(@JsonSetter(nulls = AS_EMPTY) String body) {}

  private final ServiceClient<Mail> conduit;

  CommentController(ServiceClient<Mail> conduit) {
    this.conduit = conduit;
  }

  /// The RealWorld API does not page comments, so its clients get the newest 500.
  @GetMapping
  Map<String, List<CommentView>> list(
      @AuthenticationPrincipal @Nullable Long viewer,
      @PathVariable String slug,
      @RequestParam(defaultValue = "0") int offset,
      @RequestParam(defaultValue = "500") int limit) {
    var query = new ListComments(viewer, slug, new Window(offset, limit));
    return Map.of("comments", conduit.query(query));
  }

  @PostMapping
  @ResponseStatus(HttpStatus.CREATED)
  Map<String, CommentView> add(
      @AuthenticationPrincipal long user,
      @PathVariable String slug,
      @RequestBody CommentForm form) {
    return Map.of("comment", conduit.submit(new AddComment(user, slug, form.body())));
  }

  @DeleteMapping("/{id}")
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void delete(
      @AuthenticationPrincipal long user, @PathVariable String slug, @PathVariable long id) {
    conduit.submit(new DeleteComment(user, slug, id));
  }
}
