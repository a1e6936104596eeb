package dengine.cli.kv;

import dengine.api.Client;
import dengine.api.ReadPolicy;
import picocli.CommandLine.Option;

/// The options of `get` and `scan` that choose which state is read.
final class ReadOptions {

  @Option(
      names = {"-p", "--policy"},
      paramLabel = "POLICY",
      description = "Read consistency: linearizable, lease or eventual. Default: linearizable.")
  ReadPolicy policy = ReadPolicy.LINEARIZABLE;

  @Option(
      names = "--revision",
      paramLabel = "REVISION",
      description = "Read at this earlier revision, if it is still in the history.")
  long revision;

  @Option(
      names = "--at-least",
      paramLabel = "REVISION",
      description =
          "Wait until the responding node has applied this revision, such as one printed"
              + " by 'put'.")
  long atLeast;

  /// Lets a read find a write whose revision is known, at whichever node.
  Client on(Client client) {
    return atLeast == 0 ? client : client.atLeast(atLeast);
  }
}
