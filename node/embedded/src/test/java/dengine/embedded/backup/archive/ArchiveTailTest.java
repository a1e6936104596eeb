package dengine.embedded.backup.archive;

import static dengine.embedded.backup.archive.ScriptedArchive.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.raft.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ArchiveTailTest {
  private ScriptedArchive script;
  private ArchiveTail tail;

  @BeforeEach
  void create(@TempDir Path directory) {
    script = new ScriptedArchive(directory);
    tail = new ArchiveTail(script.archive);
  }

  @Test
  void itBeginsAfterAMissingFileOrWithANewSeries() throws IOException {
    script.add(3, 10);
    ArchiveFile middle = script.add(5, 20);
    script.add(7, 30);
    assertBeginsAt(1);
    assertThat(tail.firstMoment(4)).contains(at(20));

    Files.delete(script.archive.pathOf(middle));
    assertBeginsAt(5);

    script.beginSeries(7);
    script.add(9, 40);
    assertBeginsAt(7);
    assertThat(tail.firstMoment(10)).isEmpty();
  }

  @Test
  void itBeginsAfterALargeFileOnceThatTurnsOutToBeCorrupt() throws IOException {
    byte[] noise = new byte[100_000];
    new Random(1).nextBytes(noise);
    ArchiveFile large;
    try (var writer = new ArchiveWriter(script.archive, script.series, script.last)) {
      writer.add(List.of(new Entry(2, 1, 2000, Entry.Kind.NOOP, noise)));
      script.last = writer.last();
      large = writer.publish(List.of(new Mark(2, at(10))), at(10));
    }
    script.add(5, 20);
    script.corrupt(large);
    assertBeginsAt(1);

    assertThatThrownBy(() -> tail.firstMoment(1)).isInstanceOf(ArchiveContent.Corrupt.class);

    assertBeginsAt(2);
  }

  private void assertBeginsAt(long index) throws IOException {
    tail.update(script.archive.files());
    assertThat(tail.reachesBackTo(index)).isTrue();
    assertThat(tail.reachesBackTo(index - 1)).isFalse();
  }
}
