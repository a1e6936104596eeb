package dengine.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Member;
import dengine.cli.Shell;
import org.junit.jupiter.api.Test;

final class DrainCommandTest {

  private final Shell shell = new Shell();

  @Test
  void aNodeGoesOutOfServiceAndBack() {
    shell.store.members.add(new Member(1, "h:1", Member.Role.LEADER));
    shell.store.members.add(new Member(2, "h:2", Member.Role.FOLLOWER));

    assertThat(shell.run("drain", "2")).isZero();
    assertThat(shell.out).isEqualTo("node 2 is out of service\n");
    assertThat(shell.run("drain", "2", "--end")).isZero();
    assertThat(shell.out).isEqualTo("node 2 is back in service\n");
    assertThat(shell.drained).containsExactly("h:2 out", "h:2 back");

    assertThat(shell.run("drain", "3")).isEqualTo(2);
    assertThat(shell.err).contains("node 3 is no member", "1, 2");
    assertThat(shell.drained).hasSize(2);
  }
}
