package dengine.json;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LossyRewriteTest {
  @Test
  void everyWayOfPrintingADoubleIsRecognized() {
    for (long printed : List.of(1152921504606846976L, 1152921504606847000L)) {
      assertThat(LossyRewrite.between(1152921504606846977L, printed)).isPresent();
    }
    assertThat(LossyRewrite.between(76561197960287930L, 76561197960287940L)).isPresent();
  }

  @Test
  void theShortestFormOfAPowerOfTwoIsRecognized() {
    BigDecimal large = new BigDecimal(Math.scalb(1.0, 89));
    BigDecimal small = new BigDecimal(Math.scalb(-1.0, -44));

    assertThat(LossyRewrite.between(large, new BigDecimal("6.189700196426902e26"))).isPresent();
    assertThat(LossyRewrite.between(small, new BigDecimal("-5.684341886080802e-14"))).isPresent();
    assertThat(LossyRewrite.between(large, large.add(BigDecimal.ONE))).isEmpty();
  }

  @Test
  void aRoundedIdCanBeRepaired() {
    assertThat(LossyRewrite.between(76561197960287930L, 76561197960287936L)).isPresent();
    assertThat(LossyRewrite.between(76561197960287936L, 76561197960287930L)).isEmpty();
  }

  @Test
  void aRoundedElementIsFoundAfterAnotherWasRemoved() {
    List<Long> stored = List.of(5L, 9007199254740993L);

    assertThat(SchemaValues.find(stored, List.of(9007199254740992L), LossyRewrite::between))
        .isPresent();
    assertThat(SchemaValues.find(stored, stored.subList(1, 2), LossyRewrite::between)).isEmpty();
  }
}
