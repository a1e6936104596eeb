package dengine.cli.service;

import static dengine.cli.service.ShopNodes.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.api.service.ServiceClient;
import dengine.cli.Shell;
import dengine.cli.context.GrpcConnector;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedService;
import dengine.fixtures.TestPorts;
import dengine.machine.Cell;
import dengine.machine.Service;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/// A service whose consumer sends mails, and a single node at a time that runs it.
final class Post {
  record Send(String text) implements Command<Void> {}

  record Remind(Duration delay) implements Command<Void> {}

  record CountReminders() implements Command<Integer> {}

  record TakeId() implements Command<Long> {}

  record Reminder() {}

  record Mail(String text) {}

  record State(Cell<Integer> reminders) {}

  static final Service<State, Mail> SERVICE =
      Service.transactional("post", State.class, Mail.class)
          .action(Send.class, (_, it, context) -> context.publish(new Mail(it.text)))
          .action(Remind.class, (_, it, context) -> context.schedule("r", it.delay, new Reminder()))
          .command(CountReminders.class, (state, _, _) -> state.reminders.get().orElse(0))
          .command(TakeId.class, (_, _, context) -> context.index())
          .timer(Reminder.class, (state, _, _) -> state.reminders.update(0, count -> count + 1))
          .timeLimit(LONG);

  final Shell shell = new Shell();
  final String address = TestPorts.address();

  /// The ids of the events that the consumer has got.
  final List<String> mailed = new CopyOnWriteArrayList<>();

  private final Path directory;
  private int backups;

  Post(Path directory) {
    this.directory = directory;
    shell.connector = new GrpcConnector();
  }

  String path(String name) {
    return directory.resolve(name).toString();
  }

  ServerConfigBuilder config(String data) {
    return ServerConfig.builder()
        .set("cluster.initial_cluster", "1=" + address)
        .set("cluster.listen_address", address)
        .set("cluster.db_root_dir", path(data))
        .set("cluster.serve_clients", "true")
        .set("raft.general_raft_timeout_duration_in_ms", LONG.toSeconds() + "s")
        .set("monitoring.service_tools", "true")
        .set("monitoring.data_tools", "true");
  }

  EmbeddedEngine start(String data) {
    return EmbeddedEngine.builder(config(data).build()).service(SERVICE).start();
  }

  EmbeddedService<State, Mail> consuming(EmbeddedEngine engine) {
    var service = engine.service(SERVICE);
    service.consumeWithIds("mail", (_, id) -> mailed.add(id));
    return service;
  }

  /// Runs `dengine` against the node.
  int run(String... command) {
    return shell.run(with(command, "-e", address, "--timeout", "60s"));
  }

  /// Takes the backup that the next restore uses.
  void backUp() {
    assertThat(run("snapshot", "save", path("backup" + ++backups))).as(shell.err).isZero();
  }

  int recover(String survivor, String data) {
    return shell.run(
        "recover",
        "--dir=" + path(survivor),
        "--to=" + path(data),
        "--address=" + address,
        "--accept-data-loss");
  }

  int restore(String data, String... options) {
    String[] command = {
      "snapshot",
      "restore",
      path("backup" + backups),
      "--dir=" + path(data),
      "--members=1=" + address
    };
    return shell.run(with(command, options));
  }

  private static String[] with(String[] first, String... rest) {
    return Stream.concat(Stream.of(first), Stream.of(rest)).toArray(String[]::new);
  }

  static long lastEvent(ServiceClient<Mail> service) {
    try (var subscription = service.subscribe(_ -> {})) {
      return subscription.position();
    }
  }

  static String idOf(ServiceClient<Mail> service, long number) {
    CompletableFuture<String> first = new CompletableFuture<>();
    try (var subscription = service.subscribeWithIds(number - 1, (_, id) -> first.complete(id))) {
      return (String) CompletableFuture.anyOf(first, subscription.ended()).join();
    }
  }
}
