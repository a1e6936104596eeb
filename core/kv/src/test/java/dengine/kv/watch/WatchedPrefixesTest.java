package dengine.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class WatchedPrefixesTest {

  private final WatchedPrefixes tree = new WatchedPrefixes();

  private StoreWatcher add(String prefix) {
    StoreWatcher watcher =
        new StoreWatcher(
            Watched.prefix(Bytes.of(prefix)),
            Optional.empty(),
            false,
            1,
            1,
            1,
            1,
            Runnable::run,
            () -> true,
            new StoreWatcher.Owner() {
              @Override
              public void hasRoom() {}

              @Override
              public void closed(StoreWatcher watcher) {}

              @Override
              public void ended(StoreWatcher watcher) {}
            });
    tree.add(watcher);
    return watcher;
  }

  private List<String> found(String key) {
    List<String> found = new ArrayList<>();
    byte[] bytes = ("xx" + key + "/yy/").getBytes(java.nio.charset.StandardCharsets.UTF_8);
    tree.visit(bytes, 2, key.length(), watcher -> found.add(watcher.what.bytes().text()));
    return found;
  }

  @Test
  void aKeyHasEveryPrefixThatItBeginsWith() {
    for (String prefix : List.of("/", "/a/", "/a/b/", "/a/b/c/", "/b/", "//", "/a//", "a/b")) {
      add(prefix);
    }

    assertThat(found("/a/b/c")).containsExactly("/", "/a/", "/a/b/");
    assertThat(found("/a/b/")).containsExactly("/", "/a/", "/a/b/");
    assertThat(found("/a")).containsExactly("/");
    assertThat(found("/ab/c")).containsExactly("/");
    assertThat(found("//x")).containsExactly("/", "//");
    assertThat(found("/a//b")).containsExactly("/", "/a/", "/a//");
    assertThat(found("a/b")).containsExactly("a/b");
    assertThat(found("a/bc")).containsExactly("a/b");
    assertThat(found("a/")).isEmpty();
    assertThat(found("")).isEmpty();
    add("");
    assertThat(found("")).as("the rules of access").isEmpty();
    assertThat(found("a/b")).containsExactly("", "a/b");
  }

  @Test
  void removedWatchesLeaveNothingBehind() {
    StoreWatcher first = add("/a/b/");
    StoreWatcher second = add("/a/b/");
    StoreWatcher other = add("/a/");

    tree.remove(first);
    assertThat(found("/a/b/c")).containsExactly("/a/", "/a/b/");
    tree.remove(second);
    assertThat(found("/a/b/c")).containsExactly("/a/");
    tree.remove(other);
    tree.remove(other);

    assertThat(tree.isEmpty()).isTrue();
  }
}
