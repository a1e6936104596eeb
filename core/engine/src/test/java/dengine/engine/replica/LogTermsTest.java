package dengine.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.raft.Entry;
import dengine.raft.Position;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class LogTermsTest {

  @Test
  void partsOfOneLogNeverFork() {
    List<Entry> log = entries(0, 1, 1, 2, 4, 4, 4, 5, 5);
    LogTerms whole = LogTerms.NONE.with(log);

    for (int gapStart = 0; gapStart <= log.size(); gapStart++) {
      for (int gapEnd = 0; gapEnd <= log.size(); gapEnd++) {
        LogTerms part = whole.upTo(gapStart).with(log.subList(gapEnd, log.size()));
        assertThat(part.fork(whole)).isEmpty();
        assertThat(whole.fork(part)).isEmpty();
      }
    }
  }

  @Test
  void aForkIsFoundAtTheFirstDifferentTerm() {
    LogTerms own = LogTerms.NONE.with(entries(0, 1, 1, 1, 1));
    LogTerms other = LogTerms.NONE.with(entries(0, 1, 1, 2)).with(new Position(900, 7));

    assertThat(own.fork(other)).hasValue(3);
    assertThat(other.fork(own)).hasValue(3);
  }

  @Test
  void aTermThatWasUsedTwiceIsAFork() {
    LogTerms common = LogTerms.NONE.with(entries(0, 1));

    assertThat(common.with(entries(10, 1, 2)).fork(common.with(entries(11, 1, 2)))).hasValue(2);
  }

  @Test
  void theLargestRecordFitsItsLimitAndNoCorruptOneIsAccepted() {
    var stored =
        new CommitRecord(99, LogTerms.NONE.with(entries(0, LongStream.range(1, 300).toArray())));
    byte[] bytes = stored.encode(7);

    assertThat(CommitRecord.decode(7, Arrays.copyOf(bytes, 4096))).contains(stored);
    assertThat(CommitRecord.decode(8, bytes)).isEmpty();
    for (int i = 0; i < bytes.length; i++) {
      byte[] corrupt = bytes.clone();
      corrupt[i]++;
      assertThat(CommitRecord.decode(7, corrupt)).isEmpty();
      assertThat(CommitRecord.decode(7, Arrays.copyOf(bytes, i))).isEmpty();
    }
  }

  private static List<Entry> entries(long time, long... terms) {
    return IntStream.range(0, terms.length)
        .mapToObj(i -> new Entry(i + 1L, terms[i], time + i, Entry.Kind.NOOP, new byte[0]))
        .toList();
  }
}
