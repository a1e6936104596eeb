package dengine.kv.access;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.api.Permission;
import dengine.api.Permission.Access;
import dengine.api.Role;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RangePermissionsTest {

  private static final Caller ADA = new Caller("ada", 1);
  private static final int LETTERS = 8;
  private static final List<Access> KINDS = List.of(Access.values());

  private static AccessRules rules(List<Permission> permissions) {
    return AccessRules.NONE
        .withUser(new Account("root", 1, List.of(Role.ADMIN), Optional.empty()), new byte[] {1})
        .withUser(new Account("ada", 1, List.of(), Optional.empty()), new byte[] {1})
        .withRole(new Role("some", permissions))
        .withGrant("ada", "some")
        .withEnabled(true);
  }

  private static Bytes letter(int number) {
    return Bytes.of(Character.toString('a' + number));
  }

  private static KeyRange anyRange(Random random) {
    int from = random.nextInt(LETTERS);
    int to = random.nextInt(from + 1, LETTERS + 2);
    return to > LETTERS ? KeyRange.from(letter(from)) : KeyRange.of(letter(from), letter(to));
  }

  @Test
  void aRangeIsPermittedIfEachOfItsKeysIsAndNotOtherwise() {
    for (int seed = 0; seed < 2000; seed++) {
      Random random = new Random(seed);
      List<Permission> permissions = new ArrayList<>();
      for (int left = random.nextInt(6); left > 0; left--) {
        permissions.add(new Permission(KINDS.get(random.nextInt(KINDS.size())), anyRange(random)));
      }
      AccessRules rules = RulesCodec.decode(RulesCodec.encode(rules(permissions)));
      KeyRange asked = anyRange(random);

      List<Bytes> keys =
          IntStream.rangeClosed(0, LETTERS)
              .mapToObj(RangePermissionsTest::letter)
              .filter(asked::contains)
              .toList();

      assertThat(rules).as("seed " + seed).isEqualTo(rules(permissions));
      assertThat(rules.mayReadAll(ADA, asked))
          .as("seed " + seed)
          .isEqualTo(keys.stream().allMatch(key -> rules.mayRead(ADA, key)));
      assertThat(rules.mayWriteAll(ADA, asked))
          .as("seed " + seed)
          .isEqualTo(keys.stream().allMatch(key -> rules.mayWrite(ADA, key)));
      assertThat(rules.mayReadAll(new Caller("ada", 2), asked)).isFalse();
    }
  }

  @Test
  void rulesWithoutRangesKeepTheFirstFormat() {
    byte[] stored = HexFormat.of().parseHex("010000000001000172000200000161050001620000");

    AccessRules rules = RulesCodec.decode(stored);

    assertThat(rules.roles().getFirst().permissions())
        .containsExactly(
            Permission.key(Access.READ, "a"), Permission.prefix(Access.READ_WRITE, "b"));
    assertThat(RulesCodec.encode(rules)).isEqualTo(stored);
  }
}
