package v0_8_0;

import dengine.api.KeyReusedException;
import dengine.api.service.Command;
import dengine.machine.Context;
import dengine.machine.Row;
import dengine.machine.Rows;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import dengine.testkit.service.ServiceTester;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import support.Expect;

/// A unit test of daily and one-time jobs, of lookups in indexes, and of a reused idempotency key.
public record Newsletter(Table<Long, Issue> issues) {

  public record Issue(String title, String author) {}

  public record Write(Issue issue) implements Command<Void> {}

  private static final TableIndex BY_TITLE = TableIndex.unique("issues", "title");
  private static final TableIndex BY_AUTHOR = TableIndex.on("issues", "author");

  public static void main(String[] arguments) {
    var first = ServiceTester.of(sendingAt(LocalTime.of(6, 0)));
    first.submitOnce("guest", new Write(new Issue("Raft", "bob")));
    Expect.failure(
        KeyReusedException.class,
        () -> first.submitOnce("guest", new Write(new Issue("Paxos", "bob"))));
    first.advance(Duration.ofHours(31));

    // The job has already run today, and the name of a job identifies it in all releases.
    var second = first.deploy(sendingAt(LocalTime.of(18, 0)));
    second.advance(Duration.ofHours(36));

    Expect.equal(
        second.read(state -> state.titlesBy("editor", "bob")),
        List.of("Welcome", "Raft", "2030-01-01", "2030-01-02", "2030-01-03"));
    Expect.equal(
        second.read(state -> state.issues.find(BY_TITLE, "Raft").map(Issue::author)),
        Optional.of("bob"));
    Expect.equal(second.read(state -> state.issues.find(BY_TITLE, "Paxos")), Optional.empty());
  }

  private static Service<Newsletter, Void> sendingAt(LocalTime time) {
    return Service.transactional("newsletter", Newsletter.class)
        .index(BY_TITLE, BY_AUTHOR)
        .action(Write.class, (state, write, context) -> state.add(write.issue, context))
        .once("welcome", (state, context) -> state.add(new Issue("Welcome", "editor"), context))
        .daily(
            "send",
            time,
            ZoneOffset.UTC,
            (state, date, context) -> state.add(new Issue(date.toString(), "editor"), context))
        .timeLimit(Expect.TIMEOUT);
  }

  private void add(Issue issue, Context<Void> context) {
    issues.insert(context.index(), issue);
  }

  private List<String> titlesBy(String... authors) {
    var ranges = Stream.of(authors).map(author -> issues.by(BY_AUTHOR, author)).toList();
    return Rows.merge(ranges, Comparator.comparing(Row<Long, Issue>::key))
        .map(row -> row.value().title)
        .toList();
  }
}
