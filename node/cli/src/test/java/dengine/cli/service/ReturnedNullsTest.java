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
