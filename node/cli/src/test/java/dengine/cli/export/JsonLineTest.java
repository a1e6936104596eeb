package dengine.cli.export;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.stream.MalformedJsonException;
import dengine.api.Bytes;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class JsonLineTest {
  private final SplittableRandom random = new SplittableRandom(1);

  @Test
  void anyRecordSurvivesARoundTrip() throws IOException {
    for (int i = 0; i < 5000; i++) {
      KeyRecord record = record();
      String line = JsonLine.format(record);

      assertThat(line).hasLineCount(1);
      assertThat(parse(line)).containsExactly(record);
    }
  }

  @Test
  void aMutatedLineIsParsedOrRejectedWithAMessage() throws IOException {
    int rejected = 0;
    for (int i = 0; i < 5000; i++) {
      StringBuilder line = new StringBuilder(JsonLine.format(record()));
      int at = random.nextInt(line.length());
      line.replace(at, at + random.nextInt(3), Character.toString(random.nextInt(128)));
      try {
        assertThat(parse(line.toString()).getFirst().key().length()).isPositive();
      } catch (IllegalArgumentException | MalformedJsonException | EOFException e) {
        assertThat(e.getMessage()).isNotBlank();
        rejected++;
      }
    }
    assertThat(rejected).isBetween(1, 4999);
  }

  private static List<KeyRecord> parse(String line) throws IOException {
    List<KeyRecord> records = new ArrayList<>();
    InputText text = new InputText(new ByteArrayInputStream(Bytes.of(line).toByteArray()), "");
    new KeyDocuments(text, Bytes.EMPTY, null, records::add).read();
    return records;
  }

  private KeyRecord record() {
    Duration ttl = Duration.ofMillis(random.nextInt(1, Integer.MAX_VALUE));
    return new KeyRecord(
        bytes(),
        bytes(),
        ttl,
        random.nextLong(1, Long.MAX_VALUE),
        random.nextLong(1, Long.MAX_VALUE));
  }

  private Bytes bytes() {
    byte[] bytes = new byte[random.nextInt(1, 6)];
    random.nextBytes(bytes);
    return Bytes.wrap(bytes);
  }
}
