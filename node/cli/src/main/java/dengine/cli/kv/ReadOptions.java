package dengine.cli.kv;

import dengine.api.Client;
import dengine.api.ReadPolicy;
import picocli.CommandLine.Option;

/// The options of `get` and `scan` that choose which state is read.
final class ReadOptions {

  @Option(
      names = {"-p", "--policy"},
      paramLabel = "POLICY",
      description = "Consistency: linearizable, lease or eventual. Default: linearizable.")
  ReadPolicy policy = ReadPolicy.LINEARIZABLE;

  @Option(
      names = "--revision",
      paramLabel = "REVISION",
      description =
          "Read what was there at this past revision, if the cluster keeps a history of it.")
  long revision;

  @Option(
      names = "--at-least",
      paramLabel = "REVISION",
      description = "Wait until the answering node has applied this revision, as 'put' printed it.")
  long atLeast;

  /// Lets a read find a write whose revision is known, at whichever node.
  Client on(Client client) {
    return atLeast == 0 ? client : client.atLeast(atLeast);
  }
}
