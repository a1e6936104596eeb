package dengine.cli.service;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.machine.Service;
import dengine.machine.Table;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Without a declaration, a handler gets no null from HTTP, except in an added component.
@Timeout(120)
@SuppressWarnings("SameNameButDifferent") // releases of the same classes
final class ReturnedNullsTest {
  interface First {
    record Job(String text, List<String> tags) {}

    record Put(Job job) implements Command<Job> {}

    record State(Table<Long, Job> jobs) {}

    Service<State, Void> SERVICE =
        Service.transactional("shop", State.class)
            .command(
                Put.class,
                (state, put, _) -> {
                  state.jobs.put(1L, put.job);
                  return put.job;
                });
  }

  interface Second {
    record Owner(String name) {}

    record Job(String text, List<String> tags, Owner owner) {}

    record Get() implements Query<Job> {}

    record Finish(Job job) implements Command<Void> {}

    record Team(Owner owner) {}

    record Assign(Team team) implements Command<Team> {}

    record State(Table<Long, Job> jobs) {}

    Service<State, Void> SERVICE =
        Service.transactional("shop", State.class)
            .query(Get.class, (state, _) -> state.jobs.get(1L).orElseThrow())
            .action(Finish.class, (_, _, _) -> {})
            .command(Assign.class, (_, assign, _) -> assign.team);
  }

  interface Third {
    record Job(String title, List<String> tags, Second.Owner worker) {}

    record Finish(Job job) implements Command<Job> {}

    record State(Table<Long, Job> jobs) {}

    Service<State, Void> SERVICE =
        Service.transactional("shop", State.class)
            .renamed(Job.class, "text", "title")
            .renamed(Job.class, "owner", "worker")
            .command(Finish.class, (_, finish, _) -> finish.job);
  }

  /// This service returns its timer and event records, but stores neither in a table.
  interface FirstMessages {
    record Reminder(String text) {}

    record Notice(String text) {}

    record Remind(Reminder job) implements Command<Reminder> {}

    record Announce(Notice job) implements Command<Notice> {}

    record State(Table<Long, String> notes) {}

    Service<State, Notice> SERVICE =
        Service.transactional("shop", State.class, Notice.class)
            .timer(Reminder.class, (_, _, _) -> {})
            .command(Remind.class, (_, remind, _) -> remind.job)
            .command(Announce.class, (_, announce, _) -> announce.job);
  }

  interface SecondMessages {
    record Reminder(String text, String owner) {}

    record Notice(String text, String owner) {}

    record Remind(Reminder job) implements Command<Reminder> {}

    record Announce(Notice job) implements Command<Notice> {}

    record State(Table<Long, String> notes) {}

    Service<State, Notice> SERVICE =
        Service.transactional("shop", State.class, Notice.class)
            .timer(Reminder.class, (_, _, _) -> {})
            .command(Remind.class, (_, remind, _) -> remind.job)
            .command(Announce.class, (_, announce, _) -> announce.job);
  }

  @TempDir Path directory;

  @Test
  void aRecordThatIsAlsoAResultIsStillChecked() {
    try (var nodes = new ShopNodes(directory, 1, First.SERVICE)) {
      awaitSuccess(nodes, "Put", "{'text':'a','tags':[]}");

      assertThat(post(nodes, "Put", "{'text':null,'tags':[]}"))
          .startsWith("400")
          .contains("Job.text", "acceptReturnedNulls");
      assertThat(post(nodes, "Put", "{'text':'a','tags':[null]}")).startsWith("400");
      assertThat(nodes.run("service", "submit", "shop", "Put", body("{'text':null,'tags':[]}")))
          .isNotZero();
      assertThat(nodes.shell.err).contains("Job.text");
    }
  }

  @Test
  void onlyAnAddedComponentMayBeNullAlsoAfterItIsRenamed() {
    try (var nodes = new ShopNodes(directory, 1, First.SERVICE)) {
      awaitSuccess(nodes, "Put", "{'text':'a','tags':[]}");

      nodes.deploy(1, Second.SERVICE);
      String old = "{'text':'a','tags':[],'owner':null}".replace('\'', '"');
      awaitSuccess(nodes, "Finish", old);
      assertThat(nodes.call(1, "queries/Get", "{}")).isEqualTo("200 " + old);
      assertThat(nodes.run("service", "submit", "shop", "Finish", body(old))).isZero();
      assertThat(post(nodes, "Finish", old.replace("[]", "null"))).startsWith("400");
      assertThat(post(nodes, "Finish", old.replace("null", "{'name':null}"))).startsWith("400");
      assertThat(nodes.call(1, "commands/Assign", "{\"team\":{\"owner\":null}}"))
          .startsWith("400")
          .contains("must not be null");

      nodes.deploy(1, Third.SERVICE);
      awaitSuccess(nodes, "Finish", "{'title':'a','tags':[],'worker':null}");
      assertThat(post(nodes, "Finish", "{'title':null,'tags':[],'worker':null}")).startsWith("400");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Remind", "Announce"})
  void aComponentThatIsAddedToATimerOrAnEventMayBeNull(String command) {
    try (var nodes = new ShopNodes(directory, 1, FirstMessages.SERVICE)) {
      awaitSuccess(nodes, command, "{'text':'a'}");

      nodes.deploy(1, SecondMessages.SERVICE);
      awaitSuccess(nodes, command, "{'text':'a','owner':'ada'}");

      assertThat(post(nodes, command, "{'text':'a','owner':null}"))
          .isEqualTo("200 {\"text\":\"a\",\"owner\":null}");
      assertThat(post(nodes, command, "{'text':null,'owner':'ada'}"))
          .startsWith("400")
          .contains(".text", "acceptReturnedNulls");
      assertThat(post(nodes, command, "{'text':'a'}")).startsWith("400").contains("owner");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Remind", "Announce"})
  void aComponentThatATimerOrAnEventAlwaysHadIsStillChecked(String command) {
    try (var nodes = new ShopNodes(directory, 1, SecondMessages.SERVICE)) {
      awaitSuccess(nodes, command, "{'text':'a','owner':'ada'}");

      assertThat(post(nodes, command, "{'text':'a','owner':null}"))
          .startsWith("400")
          .contains(".owner", "acceptReturnedNulls");
    }
  }

  private static void awaitSuccess(ShopNodes nodes, String command, String job) {
    ShopNodes.eventually(() -> assertThat(post(nodes, command, job)).startsWith("200"));
  }

  private static String post(ShopNodes nodes, String command, String job) {
    return nodes.call(1, "commands/" + command, body(job));
  }

  private static String body(String job) {
    return ("{'job':" + job + "}").replace('\'', '"');
  }
}
