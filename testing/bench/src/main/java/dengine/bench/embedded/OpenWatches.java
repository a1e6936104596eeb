package dengine.bench.embedded;

import dengine.api.Watch;
import dengine.api.WatchEvent;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Watches with listeners. Closing them fails if one was canceled, because a figure that was
/// measured without it would be too good.
final class OpenWatches implements AutoCloseable {

  private final List<Watch> watches;
  private final AtomicReference<WatchEvent.@Nullable Canceled> canceled = new AtomicReference<>();

  /// Opens `count` watches, whose listeners call `onChange` for each put or delete.
  OpenWatches(int count, IntFunction<Watch> open, Consumer<WatchEvent.Change> onChange) {
    watches = IntStream.range(0, count).mapToObj(open).toList();
    for (Watch watch : watches) {
      watch.listen(
          event -> {
            switch (event) {
              case WatchEvent.Change change -> onChange.accept(change);
              case WatchEvent.Canceled last -> canceled.set(last);
              case WatchEvent.Progress _ -> {}
            }
          });
    }
  }

  @Override
  public void close() {
    WatchEvent.Canceled last = canceled.get();
    watches.forEach(Watch::close);
    if (last != null) {
      throw new IllegalStateException("a watch was canceled: " + last.message());
    }
  }
}
