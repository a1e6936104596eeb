package dengine.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.service.Command;
import dengine.api.service.Event;
import dengine.engine.spi.StorageException;
import dengine.machine.Cell;
import dengine.machine.Service;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Releases that change events which a consumer has yet to process.
@Tag("medium")
final class EventReleasesTest {

  @TempDir Path directory;

  record Shop(Cell<Long> unused) {}

  record Sell() implements Command<Void> {}

  sealed interface Old {}

  record Sold(String item) implements Old {}

  record Viewed() implements Old {}

  sealed interface New {}

  record Ordered(String product) implements New {}

  interface Lenient {
    record Paid(int amount) {}
  }

  interface Strict {
    record Paid(int amount) {
      public Paid {
        if (amount < 0) {
          throw new IllegalArgumentException("the amount is negative");
        }
      }
    }
  }

  private static final Service<Shop, Old> OLD =
      Service.transactional("shop", Shop.class, Old.class)
          .action(
              Sell.class,
              (shop, sell, context) ->
                  List.<Old>of(new Viewed(), new Sold("tea"), new Viewed())
                      .forEach(context::publish));

  private static final Service<Shop, New> UNDECLARED =
      Service.transactional("shop", Shop.class, New.class)
          .action(Sell.class, (shop, sell, context) -> context.publish(new Ordered("rice")));

  private static final Service<Shop, New> NEW =
      UNDECLARED
          .renamed(New.class, "Sold", "Ordered")
          .renamed(Ordered.class, "item", "product")
          .removed(New.class, "Viewed");

  private TablesCluster withAStuckConsumer() {
    var cluster = new TablesCluster(directory, 1).startAll(OLD);
    var shop = cluster.node(1).service(OLD);
    List<Object> attempts = new CopyOnWriteArrayList<>();
    shop.consume(
        "mail",
        event -> {
          attempts.add(event);
          throw new IOException("the mail server is down");
        });
    shop.submit(new Sell());
    await().atMost(TablesCluster.PATIENCE).until(() -> !attempts.isEmpty());
    return cluster;
  }

  @Test
  void anUndeclaredChangeStartsOnlyWhenNoConsumerNeedsTheEvents() throws IOException {
    try (var cluster = withAStuckConsumer()) {
      assertThatThrownBy(() -> cluster.start(1, UNDECLARED))
          .isInstanceOf(StorageException.Inconsistent.class)
          .hasMessageContainingAll(
              "\"mail\" has yet to process event 1",
              ".removed(New.class, \"Viewed\")",
              ".renamed(New.class, \"Sold\"");
      Files.delete(cluster.directory(1).resolve("SCHEMAS"));
      assertThatThrownBy(() -> cluster.start(1, UNDECLARED).terminated().get())
          .hasMessageContaining("still needed");

      cluster.start(1, OLD).service(OLD).removeConsumer("mail");

      cluster.start(1, UNDECLARED).service(UNDECLARED).submit(new Sell());
    }
  }

  @Test
  void aConsumerOfBatchesStopsAtAnEventThatItCannotDecode() {
    var lenient =
        Service.transactional("shop", Shop.class, Lenient.Paid.class)
            .action(
                Sell.class,
                (shop, sell, context) ->
                    List.of(1, 2, -3, 4)
                        .forEach(amount -> context.publish(new Lenient.Paid(amount))));
    var strict = Service.transactional("shop", Shop.class, Strict.Paid.class);
    try (var cluster = new TablesCluster(directory, 1).startAll(lenient)) {
      cluster.node(1).service(lenient).submit(new Sell());
      List<Long> numbers = new CopyOnWriteArrayList<>();

      cluster
          .start(1, strict)
          .service(strict)
          .consumeBatches(
              "bulk", 10, events -> events.values().forEach(it -> numbers.add(it.number())));
      await().atMost(TablesCluster.PATIENCE).until(() -> numbers.size() >= 2);
      var rolledBack = cluster.start(1, lenient).service(lenient);
      assertThat(numbers).containsExactly(1L, 2L);

      rolledBack.consume("bulk", event -> numbers.add(event.number()));
      await().atMost(TablesCluster.PATIENCE).until(() -> numbers.contains(4L));
      assertThat(numbers).endsWith(3L, 4L);
    }
  }

  @Test
  void eachReleaseDeliversEventsUnderItsOwnNames() {
    try (var cluster = withAStuckConsumer()) {
      List<Event<New>> consumed = new CopyOnWriteArrayList<>();
      List<Event<New>> remote = new CopyOnWriteArrayList<>();
      var shop = cluster.start(1, NEW).service(NEW);
      shop.submit(new Sell());

      shop.consume("mail", consumed::add);
      cluster.connect(cluster.builder(New.class)).subscribe(0, remote::add);

      await().atMost(TablesCluster.PATIENCE).until(() -> consumed.size() + remote.size() == 4);
      assertThat(consumed)
          .isEqualTo(remote)
          .containsExactly(new Event<>(2, new Ordered("tea")), new Event<>(4, new Ordered("rice")));

      List<List<Event<New>>> batches = new CopyOnWriteArrayList<>();
      shop.consumeBatches("bulk", 10, events -> batches.add(List.copyOf(events.values())));
      await().atMost(TablesCluster.PATIENCE).until(() -> !batches.isEmpty());
      assertThat(batches).containsExactly(consumed);

      List<Event<Old>> rolledBack = new CopyOnWriteArrayList<>();
      var first = cluster.start(1, OLD).service(OLD);
      first.submit(new Sell());
      first.subscribe(3, rolledBack::add);
      await().atMost(TablesCluster.PATIENCE).until(() -> !rolledBack.isEmpty());
      assertThat(rolledBack.getFirst().value()).isEqualTo(new Sold("rice"));
    }
  }
}
