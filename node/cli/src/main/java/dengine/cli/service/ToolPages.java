package dengine.cli.service;

import com.google.protobuf.ByteString;
import dengine.cli.context.ServiceToolCalls;
import dengine.proto.v1.FailedEventPage;
import dengine.proto.v1.ListFailedEventsRequest;
import dengine.proto.v1.ListTimersRequest;
import dengine.proto.v1.ReadRowsRequest;
import dengine.proto.v1.RowPage;
import dengine.proto.v1.TimerPage;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// A list that a node's tools return page by page. Each page is a read of its own.
interface ToolPages<T> {
  int PAGE_ITEMS = 1000;

  /// A page, which may be empty although another one follows.
  record Page<T>(List<T> items, Optional<ByteString> next) {
    Page(List<T> items, boolean hasNext, ByteString next) {
      this(items, hasNext ? Optional.of(next) : Optional.empty());
    }
  }

  /// Reads the page that starts at `from`, which is empty for the first one.
  Page<T> read(ByteString from, int maxItems);

  /// Passes up to `limit` items to `sink`, and returns where the list continues.
  default Optional<ByteString> forEach(long limit, Consumer<List<T>> sink) {
    ByteString from = ByteString.EMPTY;
    for (long left = limit; ; ) {
      Page<T> page = read(from, (int) Math.min(left, PAGE_ITEMS));
      sink.accept(page.items);
      left -= page.items.size();
      if (page.next.isEmpty() || left <= 0) {
        return page.next;
      }
      from = page.next.get();
    }
  }

  static ToolPages<RowPage.Row> of(ServiceToolCalls tools, ReadRowsRequest.Builder request) {
    return (from, maxItems) -> {
      if (!from.isEmpty()) { // it replaces the request's first key
        request.setFrom(from);
      }
      RowPage page = tools.read(node -> node.readRows(request.setLimit(maxItems).build()));
      return new Page<>(page.getRowsList(), page.hasNext(), page.getNext());
    };
  }

  static ToolPages<TimerPage.Timer> of(ServiceToolCalls tools, ListTimersRequest.Builder request) {
    return (from, maxItems) -> {
      request.setFrom(from).setLimit(maxItems);
      TimerPage page = tools.read(node -> node.listTimers(request.build()));
      return new Page<>(page.getTimersList(), page.hasNext(), page.getNext());
    };
  }

  static ToolPages<FailedEventPage.Event> of(
      ServiceToolCalls tools, ListFailedEventsRequest.Builder request) {
    return (from, maxItems) -> {
      request.setFrom(from).setLimit(maxItems);
      FailedEventPage page = tools.read(node -> node.listFailedEvents(request.build()));
      return new Page<>(page.getEventsList(), page.hasNext(), page.getNext());
    };
  }
}
