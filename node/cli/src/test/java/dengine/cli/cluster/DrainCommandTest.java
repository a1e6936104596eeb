package dengine.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.cli.Shell;
import org.junit.jupiter.api.Test;

final class DrainCommandTest {

  private final Shell shell = new Shell();

  @Test
  void aNodeGoesOutOfServiceAndBack() {
    assertThat(shell.run("drain", "4")).isZero();
    assertThat(shell.out).isEqualTo("node 4 is out of service\n");
    assertThat(shell.run("drain", "4", "--end")).isZero();
    assertThat(shell.out).isEqualTo("node 4 is back in service\n");
    assertThat(shell.drained).containsExactly("h:4 out", "h:4 back");

    assertThat(shell.run("drain", "5")).isEqualTo(2);
    assertThat(shell.err).contains("node 5 is no member", "1, 2, 3, 4");
    assertThat(shell.drained).hasSize(2);
  }
}
