package v0_7_0;

import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.api.service.Query;
import dengine.api.service.UniqueIndexException;
import dengine.embedded.EmbeddedEngine;
import dengine.machine.Context;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import support.Expect;
import support.Servers;

/// A service with an index that ignores case, a large job, queries on the calling thread, and a
/// consumer of batches. Other programs run the same service.
public record Guests(Table<Long, Guest> guests) {

  public record Guest(String email, String note) {}

  public record Arrive(long id, Guest guest) implements Command<Void> {}

  /// Gives all guests a note, starting at an id.
  public record Annotate(long from, String note) implements Command<Void> {}

  public record QueryThread() implements Query<Long> {}

  public record Arrived(long id) {}

  public static final TableIndex BY_EMAIL = TableIndex.unique("guests", "email").ignoringCase();

  public static final Service<Guests, Arrived> SERVICE =
      Service.transactional("hotel", Guests.class, Arrived.class)
          .index(BY_EMAIL)
          .action(Arrive.class, Guests::arrive)
          .action(Annotate.class, Guests::annotate)
          .timer(Annotate.class, Guests::annotate)
          .query(QueryThread.class, (hotel, query) -> Thread.currentThread().threadId())
          .queriesOnCallingThread()
          .timeLimit(Expect.TIMEOUT);

  /// Their notes together exceed what one command may write.
  private static final int GUESTS = 40;

  public static void main(String[] arguments) {
    try (EmbeddedEngine engine = start(settings(arguments[0], Servers.freeAddress()), SERVICE)) {
      var hotel = engine.service(SERVICE);
      for (int id = 1; id <= GUESTS; id++) {
        hotel.submit(arrival(id, "Guest" + id + "@example.org"));
      }
      var taken =
          Expect.failure(CommandRejectedException.class, () -> hotel.submit(arrival(1, "other")));
      Expect.equal(taken.code(), Optional.of("duplicate_key"));
      Expect.failure(
          UniqueIndexException.class, () -> hotel.submit(arrival(99, "GUEST1@EXAMPLE.ORG")));
      Expect.equal(hotel.query(new QueryThread()), Thread.currentThread().threadId());

      List<Long> archived = new CopyOnWriteArrayList<>();
      List<Integer> sizes = new CopyOnWriteArrayList<>();
      hotel.consumeBatches(
          "archive",
          16,
          eventsById -> {
            sizes.add(eventsById.size());
            eventsById.values().forEach(event -> archived.add(event.value().id));
          });
      Expect.eventually("all arrivals are archived", () -> archived.size() == GUESTS);
      Expect.equal(archived, archived.stream().sorted().distinct().toList());
      Expect.that(sizes.size() < GUESTS && sizes.stream().allMatch(it -> it <= 16), "" + sizes);

      String note = "x".repeat(128 << 10);
      hotel.submit(new Annotate(1, note));
      Expect.eventually(
          "the job is done",
          () ->
              hotel.read(
                  state ->
                      state.guests.rows().stream().allMatch(it -> it.value().note.equals(note))));
    }
  }

  public static Arrive arrival(long id, String email) {
    return new Arrive(id, new Guest(email, ""));
  }

  /// The settings of a single node that serves the operators' tools.
  public static ServerConfigBuilder settings(String directory, String address) {
    return ServerConfig.builder()
        .set("cluster.db_root_dir", directory + "/node")
        .set("cluster.listen_address", address)
        .set("cluster.serve_clients", "true")
        .set("monitoring.service_tools", "true")
        .set("monitoring.data_tools", "true");
  }

  public static EmbeddedEngine start(ServerConfigBuilder settings, Service<?, ?>... services) {
    var builder =
        EmbeddedEngine.builder(settings.build())
            .customize(config -> config.withDeadline(Expect.TIMEOUT));
    List.of(services).forEach(builder::service);
    EmbeddedEngine engine = builder.start();
    engine.waitReady(Expect.TIMEOUT);
    return engine;
  }

  private void arrive(Arrive arrive, Context<Arrived> context) {
    guests.insert(arrive.id, arrive.guest);
    context.publish(new Arrived(arrive.id));
  }

  private void annotate(Annotate job, Context<Arrived> context) {
    for (var row : guests.rows().from(job.from)) {
      if (context.isNearLimit()) {
        context.schedule("annotate", Duration.ZERO, new Annotate(row.key(), job.note));
        return;
      }
      guests.put(row.key(), new Guest(row.value().email, job.note));
    }
  }
}
