package dengine.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.annotations.SerializedName;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Compares the handling of bytes with the JDK's own.
final class JsonBytesTest {
  private static final int[] EDGES = {
    'a', 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0, 0xc1, 0xc2, 0xdf, 0xe0, 0xe1, 0xed, 0xef,
    0xf0, 0xf1, 0xf4, 0xf5, 0xf8, 0xff
  };

  record Label(@SerializedName("größe") String size, int count) {}

  @Test
  void aStringIsAcceptedExactlyIfItIsValidUtf8() throws IOException {
    Random random = new Random(1);
    int valid = 0;
    for (int round = 0; round < 30_000; round++) {
      byte[] json = new byte[3 + random.nextInt(4)];
      for (int i = 0; i < json.length; i++) {
        json[i] = (byte) (i % (json.length - 1) == 0 ? '"' : EDGES[random.nextInt(EDGES.length)]);
      }
      String text = new String(json, UTF_8);
      for (JsonInput in : List.of(JsonInput.of(Dialect.MESSAGE, json), byteByByte(json))) {
        if (Arrays.equals(text.getBytes(UTF_8), json)) {
          assertThat('"' + in.string() + '"').isEqualTo(text);
          valid++;
        } else {
          assertThatThrownBy(in::string).hasMessageContaining("UTF-8");
        }
      }
    }
    assertThat(valid).isGreaterThan(1000);
  }

  @Test
  void everyCharacterWithoutAnEscapeIsWrittenAndReadAsUtf8() throws IOException {
    StringBuilder all = new StringBuilder();
    IntStream.rangeClosed(']', Character.MAX_CODE_POINT)
        .filter(it -> Character.getType(it) != Character.SURROGATE && it != 0x2028 && it != 0x2029)
        .forEach(all::appendCodePoint);
    var json = Json.value(String.class);
    byte[] expected = ("\"" + all + '"').getBytes(UTF_8);
    assertThat(Arrays.mismatch(json.encode(all.toString()), expected)).isEqualTo(-1);
    assertThat(all.toString().equals(json.decode(expected))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0",
        "-0",
        "7",
        "-12",
        "1.0",
        "12e3",
        "12E+1",
        "999999999999999999",
        "-999999999999999999",
        "1000000000000000000",
        "9223372036854775807",
        "-9223372036854775808"
      })
  void anIntegerIsReadWhereverTheBufferEnds(String number) throws IOException {
    Shape shape = Objects.requireNonNull(Scalars.of(long.class));
    long expected = new BigDecimal(number).longValueExact();
    assertThat(Json.value(long.class).decode(number.getBytes(UTF_8))).isEqualTo(expected);
    assertThat(shape.read(byteByByte(number.getBytes(UTF_8)))).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"-", "01", "-01", "1.", "1-", "+1", "2147483648", "-2147483649"})
  void otherTokensAreNoInt(String token) {
    assertThatThrownBy(() -> Json.value(int.class).decode(token.getBytes(UTF_8)))
        .hasMessageContaining(token);
  }

  @Test
  void anErrorCountsCharactersAndNotBytes() {
    String json = "{\"größe\":\"€\",é}";
    assertThatThrownBy(() -> Json.value(Label.class).decode(json.getBytes(UTF_8)))
        .hasMessageContaining("character " + (json.indexOf('é') + 1) + ", but found \"é\"");
  }

  private static JsonInput byteByByte(byte[] json) {
    return JsonInput.of(
        Dialect.MESSAGE,
        new ByteArrayInputStream(json) {
          @Override
          public synchronized int read(byte[] into, int offset, int length) {
            return super.read(into, offset, 1);
          }
        });
  }
}
