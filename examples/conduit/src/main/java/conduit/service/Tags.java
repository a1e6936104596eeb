package conduit.service;

import static conduit.service.Rejection.INVALID;

import dengine.api.service.Query;
import dengine.machine.Row;
import dengine.machine.TableIndex;
import java.util.List;

/// Counts how often each tag is used, so that finding the popular ones reads no articles.
public final class Tags {

  static final TableIndex BY_USES = TableIndex.on("tagUses", "value");

  private static final int MAX_PER_ARTICLE = 20;
  private static final int MAX_POPULAR = 100;

  /// The most used tags, in descending order.
  public record PopularTags() implements Query<List<String>> {}

  private Tags() {}

  static List<String> popular(Conduit state, PopularTags query) {
    return state.tagUses().by(BY_USES).reversed().limit(MAX_POPULAR).stream()
        .map(Row::key)
        .toList();
  }

  /// Returns the distinct tags if they are valid, and otherwise rejects the request.
  static List<String> require(List<String> tags) {
    if (tags.size() > MAX_PER_ARTICLE) {
      throw INVALID.of("tagList", "is too long (maximum is " + MAX_PER_ARTICLE + " tags)");
    }
    return tags.stream().map(Field.TAG::require).map(String::strip).distinct().toList();
  }

  /// Updates the counts after an article's tags have changed.
  static void recount(Conduit state, List<String> before, List<String> after) {
    for (String tag : after) {
      state.tagUses().update(tag, 0L, uses -> uses + 1);
    }
    for (String tag : before) {
      if (state.tagUses().update(tag, uses -> uses - 1) == 0) {
        state.tagUses().remove(tag);
      }
    }
  }
}
