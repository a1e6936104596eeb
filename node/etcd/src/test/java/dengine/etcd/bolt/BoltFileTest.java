package dengine.etcd.bolt;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.etcd.bolt.BoltWriter.Bucket;
import dengine.etcd.sort.ScratchSpace;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What [BoltWriter] writes, [BoltFile] reads. That bbolt reads it too was seen with its own
/// `bbolt check`.
final class BoltFileTest {

  private static final int LARGE = 20_000;
  private static final int PAGE = 4096;

  @TempDir Path directory;

  @Test
  void bucketsOfAnySizeComeBack() throws IOException {
    Random random = new Random(11);
    for (int number : new int[] {0, 1, 2, 130, 20_000}) {
      List<byte[]> values = new ArrayList<>();
      for (int i = 0; i < number; i++) {
        byte[] value = new byte[random.nextInt(50) == 0 ? random.nextInt(LARGE) : i % 60];
        random.nextBytes(value);
        values.add(value);
      }
      var entries = IntStream.range(0, number).mapToObj(i -> Map.entry(key(i), values.get(i)));
      Path path = write(Map.of("a", Bucket.of(List.of()), "b", Bucket.of(entries.toList())));
      BoltFile file = BoltFile.open(path);
      int[] next = {0};
      file.forEach(
          "b",
          (key, value) -> {
            assertThat(key).isEqualTo(ByteBuffer.wrap(key(next[0])));
            assertThat(value).isEqualTo(ByteBuffer.wrap(values.get(next[0])));
            next[0]++;
          });
      assertThat(next[0]).isEqualTo(number);
      file.forEach("a", (key, unused) -> assertThat(key).isNull());
    }
  }

  @Test
  void pageBeyondTheReachOfOneBufferIsRead() throws IOException {
    Path path = write(Map.of("a", Bucket.of(List.of(Map.entry(key(1), key(2))))));
    moveRootPage(path, (3L << 30) / PAGE + 5);

    List<ByteBuffer> found = new ArrayList<>();
    BoltFile.open(path).forEach("a", (key, value) -> found.addAll(List.of(key, value)));

    assertThat(found).containsExactly(ByteBuffer.wrap(key(1)), ByteBuffer.wrap(key(2)));
  }

  @Test
  void noBranchHasASingleChild() throws IOException {
    // Each value fills a leaf, and a branch has space for 204 of them.
    var entries = IntStream.range(0, 205).mapToObj(i -> Map.entry(key(i), new byte[3000]));

    byte[] file = Files.readAllBytes(write(Map.of("a", Bucket.of(entries.toList()))));

    assertThat(
            IntStream.range(0, file.length / PAGE)
                .mapToObj(page -> PageFormat.slice(ByteBuffer.wrap(file), page * PAGE))
                .filter(page -> page.getShort(Long.BYTES) == PageFormat.BRANCH)
                .map(page -> (int) page.getShort(Long.BYTES + Short.BYTES)))
        .containsExactly(205);
  }

  private Path write(Map<String, Bucket> buckets) throws IOException {
    Path path = Files.createTempFile(directory, "bolt", ".db");
    BoltWriter writer =
        new BoltWriter(buckets, new ScratchSpace(Path.of(""), Long.MAX_VALUE, 0, unused -> 0));
    try (OutputStream out = Files.newOutputStream(path)) {
      writer.writeTo(out);
    }
    assertThat(path).hasSize(writer.bytes());
    return path;
  }

  /// Leaves a hole in the file, which takes no space.
  private static void moveRootPage(Path path, long target) throws IOException {
    ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(path));
    ByteBuffer meta = PageFormat.slice(content, PAGE + PageFormat.PAGE_HEADER);
    int root = (int) meta.getLong(PageFormat.META_ROOT);
    meta.putLong(PageFormat.META_ROOT, target).putLong(PageFormat.META_PAGES, target + 1);
    meta.putLong(PageFormat.META_CHECKSUM, PageFormat.checksum(meta));
    Files.write(path, content.array());
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
      assertThat(file.write(content.slice(root * PAGE, PAGE), target * PAGE)).isEqualTo(PAGE);
    }
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }
}
