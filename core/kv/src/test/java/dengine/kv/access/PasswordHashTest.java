package dengine.kv.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Properties;
import org.junit.jupiter.api.Test;

final class PasswordHashTest {

  private static final char[] PASSWORD = "correct horse".toCharArray();

  @Test
  void productionUses210000Iterations() {
    assertThat(PasswordHash.iterations(new Properties())).isEqualTo(210_000);
  }

  @Test
  void onlyTheValueTrueLowersTheIterationCount() {
    assertThat(iterationsWith("true")).isLessThan(210_000);
    assertThat(iterationsWith("false")).isEqualTo(210_000);
    assertThat(iterationsWith("")).isEqualTo(210_000);
    assertThat(iterationsWith("1")).isEqualTo(210_000);
  }

  @Test
  void newHashesAndTheHashForUnknownUsersCostTheSame() {
    PasswordHash hash = PasswordHash.of(PASSWORD);

    assertThat(hash.matches(PASSWORD)).isTrue();
    assertThat(hash.iterations())
        .isEqualTo(PasswordHash.iterations(System.getProperties()))
        .isEqualTo(PasswordHash.ofNobody().iterations());
  }

  /// The expected hash comes from Python's `hashlib.pbkdf2_hmac`.
  @Test
  void aStoredHashIsVerifiedWithItsOwnIterationCount() {
    byte[] salt = "sixteen bytes ok".getBytes(StandardCharsets.US_ASCII);
    byte[] hash =
        HexFormat.of().parseHex("a6d0b7d5672b22ef2fa1b78d9805d6f6ba59e44e13dacad2f3f29f9e0c43c9e0");

    assertThat(new PasswordHash(1000, salt, hash).matches(PASSWORD)).isTrue();
    assertThat(new PasswordHash(1000, salt, hash).matches("wrong".toCharArray())).isFalse();
    assertThat(new PasswordHash(999, salt, hash).matches(PASSWORD)).isFalse();
  }

  private static int iterationsWith(String value) {
    Properties properties = new Properties();
    properties.setProperty("dengine.test.insecurePasswordHashing", value);
    return PasswordHash.iterations(properties);
  }
}
