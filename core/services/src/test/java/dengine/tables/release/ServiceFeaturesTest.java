package dengine.tables.release;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.engine.application.ServiceRelease;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import dengine.tables.runner.Definition;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Which changes of a service make its release a newer one.
@SuppressWarnings("SameNameButDifferent") // each release has its own version of a class
final class ServiceFeaturesTest {

  record Shop(Table<String, String> orders) {}

  record Renamed(Table<String, String> sales) {}

  record Larger(Table<String, String> orders, Table<String, String> notes) {}

  enum Size {
    SMALL
  }

  enum Sizes {
    SMALL,
    LARGE
  }

  record Box(Size size, List<Box> inside) {}

  record Buy(int count, Box box) implements Command<Void> {}

  record Expire() {}

  record Lapse() {}

  interface Component {
    record Buy(String note, int count, Box box) implements Command<Void> {}
  }

  interface Constant {
    record Crate(Sizes size, List<Crate> inside) {}

    record Buy(int count, Crate box) implements Command<Void> {}
  }

  interface Wider {
    record Buy(Long count, Box box) implements Command<Void> {}
  }

  interface Retyped {
    record Buy(String count, Box box) implements Command<Void> {}
  }

  record Integers(byte a, short b, int c, long d, Byte e, Short f, Integer g, Long h) {}

  record Scalars(Integers integers, Float a, Double b, Boolean c, Character d, Sizes size) {}

  record Stock(Table<Long, Scalars> items) {}

  private final ServiceRelease first = release(shop(Shop.class, Buy.class));

  /// Nodes with different releases of d-engine compare these hashes.
  @Test
  void theHashesOfFeaturesNeverChange() {
    var service =
        shop(Stock.class, Buy.class)
            .index(TableIndex.on("items", "integers.c"))
            .timer(Scalars.class, (stock, timer, context) -> {});

    assertThat(release(service).name()).isEqualTo("f08b23ea");
  }

  @Test
  void anAdditionAtAnyDepthIsNewer() {
    assertThat(
            List.of(
                shop(Shop.class, Component.Buy.class),
                shop(Shop.class, Constant.Buy.class),
                shop(Shop.class, Wider.Buy.class),
                shop(Larger.class, Buy.class),
                shop(Shop.class, Buy.class).mirrored(),
                shop(Shop.class, Buy.class).timer(Expire.class, (shop, timer, context) -> {})))
        .allMatch(next -> release(next).addsTo(first));
  }

  @Test
  void aDeclaredRenameChangesNothing() {
    var before = shop(Shop.class, Buy.class).timer(Expire.class, (shop, timer, context) -> {});
    var renamed =
        shop(Renamed.class, Buy.class)
            .renamed(Renamed.class, "orders", "sales")
            .timer(Lapse.class, (shop, timer, context) -> {})
            .renamed(Renamed.class, "Expire", "Lapse");

    assertThat(release(renamed)).isEqualTo(release(before));
  }

  @Test
  void aChangedTypeOrARemovalIsNeitherNewerNorOlder() {
    assertThat(
            List.of(
                shop(Shop.class, Retyped.Buy.class),
                shop(Renamed.class, Component.Buy.class).removed(Renamed.class, "orders")))
        .noneMatch(next -> release(next).covers(first) || first.covers(release(next)));
  }

  private static <S, C extends Record & Command<Void>> Service<S, Void> shop(
      Class<S> state, Class<C> buy) {
    return Service.transactional("bücher", state).action(buy, (shop, command, context) -> {});
  }

  /// As a peer receives it.
  private static ServiceRelease release(Service<?, ?> service) {
    var sent =
        ServiceRelease.of(ServiceFeatures.of(List.of(Definition.of(service))), Set.of(), Set.of());
    ServiceRelease received = ServiceRelease.decode(sent.encode()).orElseThrow();
    assertThat(received.services()).containsExactly(service.name());
    return received;
  }
}
