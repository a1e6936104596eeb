package dengine.recipes;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.Page;
import dengine.api.Scan;
import java.util.function.Consumer;

/// Reads all keys that begin with a prefix, however many there are.
final class Pages {

  private Pages() {}

  /// Passes each page on. Later pages may have later revisions.
  static void forEach(Client client, Bytes prefix, Consumer<Page> reader) {
    Scan scan = Scan.prefix(prefix);
    for (; ; ) {
      Page page = client.scan(scan);
      reader.accept(page);
      if (page.next().isEmpty()) {
        return;
      }
      scan = scan.from(page.next().get());
    }
  }
}
