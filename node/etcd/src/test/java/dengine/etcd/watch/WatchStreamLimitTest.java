package dengine.etcd.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class WatchStreamLimitTest {

  @Test
  void strangersOnManyConnectionsLoseTheirOldestStreams() {
    WatchStreamLimit limit = new WatchStreamLimit(4);
    List<Integer> ended = new ArrayList<>();

    for (int port : List.of(1, 2, 3, 4, 5, 6, 7)) {
      var place = limit.take(InetSocketAddress.createUnresolved("client", port)).orElseThrow();
      place.spend(() -> ended.add(port));
      if (port == 1) {
        place.release();
      }
    }

    assertThat(ended).containsExactly(2, 3);
  }
}
