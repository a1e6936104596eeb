package dengine.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

final class NewMemberTest {

  @Test
  void factoriesSayWhatBecomesOfTheNode() {
    assertThat(NewMember.voter(4, "h:4")).isEqualTo(new NewMember(4, "h:4", false, 0, 0));
    assertThat(NewMember.readOnly(4, "h:4")).isEqualTo(new NewMember(4, "h:4", true, 0, 0));
    assertThat(NewMember.replacing(2, 4, "h:4")).isEqualTo(new NewMember(4, "h:4", false, 0, 2));
  }

  @Test
  void aNodeReplacesAnotherOne() {
    assertThatThrownBy(() -> NewMember.replacing(4, 4, "h:4"))
        .isInstanceOf(InvalidRequestException.class);
    assertThatThrownBy(() -> NewMember.replacing(0, 4, "h:4"))
        .isInstanceOf(InvalidRequestException.class)
        .hasMessageContaining("old id = 0");
  }
}
