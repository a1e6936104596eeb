package dengine.testkit.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.machine.Table;
import dengine.machine.TableIndex;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Indexes stay right through the releases that add, lack and drop them, or change their rows.
final class IndexReleasesTest {
  record User(String email) {}

  record First(Table<Long, User> users) {}

  record Names(Table<Long, String> names) {}

  record Renamed(String address) {}

  record WithRenamed(Table<Long, Renamed> people) {}

  record Numbered(String email, long number) {}

  record WithNumbered(Table<Long, Numbered> users) {}

  record Planned(String email, String plan) {
    Planned {
      plan = plan == null ? "free" : plan;
    }
  }

  record WithPlanned(Table<Long, Planned> users) {}

  record Noted(String email, String plan, String note) {}

  record WithNoted(Table<Long, Noted> users) {}

  private static final TableIndex BY_EMAIL = TableIndex.unique("users", "email");
  private static final TableIndex BY_PLAN = TableIndex.on("users", "plan");
  private static final TableIndex BY_NUMBER = TableIndex.unique("users", "number");

  private static Scripted<First> withUsers(int count, TableIndex... indexes) {
    var first = Scripted.start(First.class, indexes);
    first.run(
        it -> LongStream.range(0, count).forEach(key -> it.users.put(key, new User("u" + key))));
    return first;
  }

  @Test
  void aRollbackMaintainsAndEnforcesAnIndexThatItDoesNotDeclare() {
    var rolledBack = withUsers(5000).deploy(First.class, BY_EMAIL).deploy(First.class);

    rolledBack.run(it -> it.users.put(1L, new User("ada")));
    rolledBack.run(it -> it.users.remove(2L));

    assertThatThrownBy(() -> rolledBack.run(it -> it.users.put(3L, new User("ada"))))
        .hasMessageContaining(BY_EMAIL.name());
    var forward = rolledBack.deploy(First.class, BY_EMAIL);
    assertThat(forward.keys(it -> it.users.by(BY_EMAIL))).hasSize(4999).startsWith(1L, 0L);
  }

  @Test
  void aFailedBuildNamesTheRowsDisturbsNothingAndSucceedsOnceTheyAreFixed() {
    var first = withUsers(3);
    first.run(it -> it.users.put(7L, new User("u1")));
    first.run(it -> it.users.put(8L, new User("x".repeat(2000))));

    assertThatThrownBy(() -> first.deploy(First.class, BY_EMAIL))
        .hasMessageContainingAll("rows 1 and 7", "row 8 does not fit");
    first.run(it -> it.users.put(9L, new User("u1")));
    first.run(it -> List.of(1L, 8L, 9L).forEach(it.users::remove));

    assertThat(first.deploy(First.class, BY_EMAIL).keys(it -> it.users.by(BY_EMAIL)))
        .containsExactly(0L, 7L, 2L);
  }

  @Test
  void aReleaseWithOneFailedIndexImposesNoneOfItsOthers() {
    var first = withUsers(2);

    assertThatThrownBy(() -> first.deploy(WithNumbered.class, BY_EMAIL, BY_NUMBER))
        .hasMessageContaining("users.number:unique has failed");

    first.run(it -> it.users.put(7L, new User("u1")));
    assertThat(first.keys(it -> it.users.rows())).contains(7L);
  }

  @Test
  void aChangedConversionIsCheckedAgain() {
    var index = TableIndex.on("names", "value").rewritingRows();
    var first = Scripted.start(Names.class, index);
    first.run(it -> it.names.put(1L, " ada"));
    var release = Scripted.release(Names.class, index);
    var second = first.deploy(release.converted("names", String.class, Function.identity()));

    var third = second.deploy(release.converted("names", String.class, String::trim));
    assertThat(third.keys(it -> it.names.by(index, "ada"))).containsExactly(1L);
  }

  @Test
  void aDroppedIndexBindsNoLongerAndARollbackBuildsItAgain() {
    var dropped =
        withUsers(3000, BY_EMAIL).deploy(Scripted.release(First.class).dropIndex(BY_EMAIL));

    dropped.run(it -> it.users.put(-1L, new User("u1")));
    dropped.run(it -> it.users.remove(1L));

    assertThat(dropped.deploy(First.class, BY_EMAIL).keys(it -> it.users.by(BY_EMAIL, "u1")))
        .containsExactly(-1L);
  }

  @Test
  void aRenamedIndexIsTheSameIndex() {
    var byAddress = TableIndex.unique("people", "address");
    var release =
        Scripted.release(WithRenamed.class)
            .renamed(WithRenamed.class, "users", "people")
            .renamed(Renamed.class, "email", "address");

    var renamed = withUsers(3, BY_EMAIL).deploy(release.index(byAddress));

    assertThat(renamed.keys(it -> it.people.by(byAddress, "u2"))).containsExactly(2L);
    assertThatThrownBy(() -> renamed.run(it -> it.people.put(9L, new Renamed("u2"))))
        .hasMessageContaining("people.address");
    renamed.deploy(release.dropIndex(byAddress)).run(it -> it.people.put(9L, new Renamed("u2")));
  }

  @Test
  void aUniqueComponentThatARollbackLacksDoesNotStopItsWrites() {
    var rolledBack = withUsers(1).deploy(WithNumbered.class, BY_NUMBER).deploy(First.class);

    rolledBack.run(it -> it.users.put(5L, new User("ada")));

    var forward = rolledBack.deploy(WithNumbered.class, BY_NUMBER);
    assertThat(forward.keys(it -> it.users.by(BY_NUMBER, 0))).containsExactly(0L, 5L);
    assertThat(forward.<Long>read(it -> it.users.by(BY_NUMBER).count())).isEqualTo(2);
    assertThatThrownBy(() -> forward.run(it -> it.users.put(6L, new Numbered("bob", 0))))
        .hasMessageContaining(BY_NUMBER.name());
    forward.run(it -> it.users.remove(0L));
    assertThat(forward.keys(it -> it.users.by(BY_NUMBER, 0))).containsExactly(5L);
  }

  @Test
  void aConstructorThatFillsInAnIndexedValueNeedsARewriteAlsoAfterARollback() {
    var first = withUsers(3000);
    assertThatThrownBy(() -> first.deploy(WithPlanned.class, BY_PLAN))
        .hasMessageContainingAll("rewritingRows()", "row is 0");

    var rolledBack = first.deploy(WithPlanned.class, BY_PLAN.rewritingRows()).deploy(First.class);
    rolledBack.run(it -> it.users.put(-1L, new User("ada")));

    var forward = rolledBack.deploy(WithPlanned.class, BY_PLAN.rewritingRows());
    assertThat(forward.keys(it -> it.users.by(BY_PLAN, "free"))).hasSize(3001);
  }

  @Test
  void aRewriteAfterARollbackKeepsUnknownComponents() {
    var later = Scripted.start(WithPlanned.class).deploy(WithNoted.class);
    later.run(it -> it.users.put(1L, new Noted("ada", null, "vip")));

    var forward = later.deploy(WithPlanned.class, BY_PLAN.rewritingRows()).deploy(WithNoted.class);

    assertThat(forward.read(it -> it.users.get(1L)).orElseThrow())
        .isEqualTo(new Noted("ada", "free", "vip"));
  }

  @Test
  void constructorsAndConversionsThatKeepTheIndexedValuesNeedNothing() {
    var converting =
        Scripted.release(WithNumbered.class, BY_EMAIL)
            .converted("users", User.class, old -> new Numbered(old.email, 1));

    assertThat(withUsers(3).deploy(WithPlanned.class, BY_EMAIL).keys(it -> it.users.by(BY_EMAIL)))
        .hasSize(3);
    assertThat(withUsers(3, BY_EMAIL).deploy(converting).keys(it -> it.users.by(BY_EMAIL)))
        .hasSize(3);
  }

  @Test
  void aConversionThatComputesAUniqueValueIsIndexedAfterARewrite() {
    var converting =
        Scripted.release(WithNumbered.class)
            .converted("users", User.class, old -> new Numbered(old.email, old.email.charAt(1)));

    var converted = withUsers(3).deploy(converting.index(BY_NUMBER));

    assertThat(converted.keys(it -> it.users.by(BY_NUMBER, (int) '2'))).containsExactly(2L);
  }

  record Lowered(String email) {
    Lowered {
      email = email.toLowerCase(Locale.ROOT);
    }
  }

  record WithLowered(Table<Long, Lowered> users) {}

  private static Scripted<First> withMixedCase(TableIndex... indexes) {
    var first = withUsers(1, indexes);
    first.run(it -> it.users.put(1L, new User("U0")));
    first.run(it -> it.users.put(2L, new User("Bob")));
    return first;
  }

  @Test
  void anOldIndexThatWouldMissRowsNeedsARewriteAndThatNeedsDistinctValues() {
    var first = withMixedCase(BY_EMAIL);

    assertThatThrownBy(() -> first.deploy(WithLowered.class, BY_EMAIL))
        .hasMessageContainingAll("rewritingRows()", "row is 1");
    assertThatThrownBy(() -> first.deploy(WithLowered.class, BY_EMAIL.rewritingRows()))
        .hasMessageContaining("rows 0 and 1");
    assertThat(first.keys(it -> it.users.by(BY_EMAIL, "Bob"))).containsExactly(2L);
    first.run(it -> it.users.remove(1L));

    var rewriting = first.deploy(WithLowered.class, BY_EMAIL.rewritingRows());
    assertThat(rewriting.keys(it -> it.users.by(BY_EMAIL, "bob"))).containsExactly(2L);
    var rolledBack = rewriting.deploy(First.class, BY_EMAIL);
    assertThat(rolledBack.keys(it -> it.users.by(BY_EMAIL, "bob"))).containsExactly(2L);
  }

  @Test
  void valuesThatConflictAfterARollbackHoldBackTheRewritingRelease() {
    var index = BY_EMAIL.rewritingRows();
    var rolledBack = withUsers(1).deploy(WithLowered.class, index).deploy(First.class);
    rolledBack.run(it -> it.users.put(1L, new User("U0")));

    assertThatThrownBy(() -> rolledBack.deploy(WithLowered.class, index))
        .hasMessageContaining("rows 0 and 1");
  }

  @Test
  void aRewritingReleaseThatFailsChangesNoRowAndLeavesNothingForTheNextOne() {
    var first = withMixedCase();

    assertThatThrownBy(() -> first.deploy(WithLowered.class, BY_EMAIL.rewritingRows()))
        .hasMessageContaining("rows 0 and 1");
    assertThat(first.read(it -> it.users.get(2L)).orElseThrow()).isEqualTo(new User("Bob"));
    first.run(it -> it.users.put(3L, new User("bob")));

    var plain = first.deploy(First.class, BY_EMAIL);
    assertThat(plain.keys(it -> it.users.by(BY_EMAIL))).containsExactly(2L, 1L, 3L, 0L);
  }

  @Test
  void aOneTimeJobMayRemoveTheDuplicatesOfANewIndex() {
    var first = withUsers(2);
    first.run(it -> it.users.put(7L, new User("u1")));
    var release = Scripted.release(First.class, BY_EMAIL);

    assertThatThrownBy(
            () -> first.deploy(release.once("fix", (it, context) -> it.users.remove(0L))))
        .hasMessageContaining("rows 1 and 7");
    var next = first.deploy(release.once("fix", (it, context) -> it.users.remove(7L)));

    assertThat(next.keys(it -> it.users.by(BY_EMAIL))).containsExactly(0L, 1L);
  }

  @Test
  void rowsThatConflictAreInTheOrderOfTheirKeys() {
    var rolledBack = withUsers(1).deploy(WithNumbered.class, BY_NUMBER).deploy(First.class);
    rolledBack.run(it -> List.of(-1L, 1L).forEach(key -> it.users.put(key, new User("ada"))));
    var forward = rolledBack.deploy(WithNumbered.class, BY_NUMBER);
    forward.run(it -> it.users.put(9L, new Numbered("bob", -5)));

    assertThat(forward.keys(it -> it.users.by(BY_NUMBER))).containsExactly(9L, -1L, 0L, 1L);
    assertThat(forward.keys(it -> it.users.by(BY_NUMBER).reversed()))
        .containsExactly(1L, 0L, -1L, 9L);
  }

  record WithoutUsers() {}

  @Test
  void theIndexesOfARemovedTableAreDropped() {
    var removing = Scripted.release(WithoutUsers.class).removed(WithoutUsers.class, "users");
    var rolledBack = withUsers(1, BY_EMAIL).deploy(removing).deploy(First.class);

    rolledBack.run(it -> it.users.put(1L, new User("u0")));

    assertThat(rolledBack.keys(it -> it.users.rows())).containsExactly(0L, 1L);
  }

  /// The row 0 holds its number, and the row -1 conflicts with it.
  private static Scripted<WithNumbered> withConflict() {
    var rolledBack = withUsers(1).deploy(WithNumbered.class, BY_NUMBER).deploy(First.class);
    rolledBack.run(it -> it.users.put(-1L, new User("ada")));
    return rolledBack.deploy(WithNumbered.class, BY_NUMBER);
  }

  @Test
  void aLoopThatRemovesConflictingRowsSeesEachOnce() {
    var users = withConflict();

    users.run(it -> it.users.by(BY_NUMBER).forEach(row -> it.users.remove(row.key())));

    assertThat(users.keys(it -> it.users.rows())).isEmpty();
  }

  @Test
  void aCursorBetweenConflictingRowsOutlastsTheirRepair() {
    var users = withConflict();
    String cursor = users.read(it -> it.users.by(BY_NUMBER).page(null, 1)).next().orElseThrow();

    users.run(it -> it.users.remove(-1L));

    assertThat(users.read(it -> it.users.by(BY_NUMBER).page(cursor, 1)).rows()).hasSize(1);
  }

  @Test
  void aRowAfterTheFirstPageFailsOnlyTheIndexThatWouldMissIt() {
    var first = Scripted.start(WithNoted.class);
    first.run(
        it ->
            LongStream.range(0, 3000)
                .forEach(
                    key ->
                        it.users.put(key, new Noted("u" + key, key == 2500 ? null : "pro", ""))));
    var release =
        Scripted.release(WithPlanned.class, BY_EMAIL, BY_PLAN).removed(Planned.class, "note");

    assertThatThrownBy(() -> first.deploy(release))
        .hasMessageContainingAll(BY_PLAN.name(), "row is 2500");
  }

  @Test
  void aLoopRaisesAValueOnlyOnceWhileOtherRowsConflict() {
    var users = withConflict();
    users.run(it -> it.users.put(5L, new Numbered("bob", 10)));

    users.run(
        it ->
            it.users
                .by(BY_NUMBER)
                .atLeast(10)
                .below(1000)
                .forEach(
                    row -> it.users.put(row.key(), new Numbered("bob", row.value().number + 100))));

    assertThat(users.keys(it -> it.users.by(BY_NUMBER, 110))).containsExactly(5L);
  }
}
