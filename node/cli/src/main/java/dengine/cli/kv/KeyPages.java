package dengine.cli.kv;

import dengine.api.Client;
import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.RangeQuery;
import dengine.api.RangeQuery.Order;
import dengine.api.RangeResult;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import java.util.List;
import java.util.function.Consumer;

/// Reads a range of keys page by page at one revision. Not thread-safe.
///
/// If the history does not have that revision, the rest is read at the current one. That gives the
/// same result if no key is newer, and the number of keys is the same.
public final class KeyPages {
  private static final int PAGE_KEYS = 10_000;

  private final long revision;
  private final long count;
  private Client client;
  private RangeQuery query;
  private RangeResult page;
  private long wanted;
  private int pageKeys = PAGE_KEYS;
  private boolean isCompacted;

  /// Reads the first page. It is the only one unless the range is sorted by key.
  ///
  /// @param limit the maximum number of keys; it replaces the limit of `range`
  public KeyPages(Client client, RangeQuery range, long limit) {
    this.client = client;
    this.query = range;
    this.wanted = limit;
    this.page = range.order() == Order.KEY ? read(range) : readSorted();
    this.revision = range.revision() == 0 ? page.revision() : range.revision();
    this.count = page.count();
    // With an eventual read, the next page may come from a node that is behind.
    this.client = client.atLeast(revision);
  }

  /// The failure of a command that needs one revision.
  ///
  /// @param alternative what else the user can do, starting with "or"
  public static CommandException inconsistent(String why, String alternative) {
    return new CommandException(
        ExitCode.REJECTED,
        why
            + ". Keep a history for longer (storage.history.enable and storage.history.max_age), "
            + alternative);
  }

  /// The revision of all pages.
  public long revision() {
    return revision;
  }

  /// The number of keys in the range, regardless of the limit.
  public long count() {
    return count;
  }

  /// Passes the pages to `sink`. Call this once.
  ///
  /// @param onInconsistency gets the reason before each page that may differ from the revision
  public void forEach(Consumer<List<Entry>> sink, Consumer<String> onInconsistency) {
    for (long unread = count; ; page = readNext()) {
      wanted -= page.entries().size();
      boolean isLast = !page.more() || wanted == 0;
      if (isCompacted
          && ((isLast && page.count() != unread)
              || page.entries().stream().anyMatch(it -> it.keyValue().modRevision() > revision))) {
        onInconsistency.accept(
            "keys changed while they were read, and the history lacks revision " + revision);
      }
      unread -= page.entries().size();
      sink.accept(page.entries());
      if (isLast) {
        return;
      }
    }
  }

  private RangeResult readNext() {
    query = query.after(page).orElseThrow().at(revision);
    try {
      return read(isCompacted ? query.at(0) : query);
    } catch (CompactedException gone) {
      isCompacted = true;
      return read(query.at(0));
    }
  }

  /// A node shortens a page that is too large only in ascending order, and otherwise rejects it.
  private RangeResult read(RangeQuery rest) {
    while (true) {
      int keys = (int) Math.min(wanted, pageKeys);
      try {
        RangeResult result = client.query(rest.limit(keys));
        pageKeys = Math.min(2 * pageKeys, PAGE_KEYS);
        return result;
      } catch (InvalidRequestException rejected) {
        if (keys == 1 || !isTooLarge(rejected)) {
          throw rejected;
        }
        pageKeys = Math.ceilDiv(keys, 8);
      }
    }
  }

  private RangeResult readSorted() {
    try {
      return client.query(query.limit(wanted > Integer.MAX_VALUE ? 0 : (int) wanted));
    } catch (InvalidRequestException rejected) {
      if (!isTooLarge(rejected)) {
        throw rejected;
      }
      throw new CommandException(
          ExitCode.REJECTED,
          "a list that is not sorted by key must fit into one response, and this one is too large;"
              + " leave out --order, or pass --keys or a lower --limit");
    }
  }

  /// A server's rejection has no field, so only its text tells.
  private static boolean isTooLarge(InvalidRequestException rejected) {
    return String.valueOf(rejected.getMessage()).contains("ask for fewer entries");
  }
}
