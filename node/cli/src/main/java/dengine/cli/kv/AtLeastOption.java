package dengine.cli.kv;

import dengine.api.Client;
import picocli.CommandLine.Option;

/// Lets a read find a write whose revision is known, at whichever node.
final class AtLeastOption {

  @Option(
      names = "--at-least",
      paramLabel = "REVISION",
      description = "Wait until the answering node has applied this revision, as 'put' printed it.")
  long revision;

  Client on(Client client) {
    return revision == 0 ? client : client.atLeast(revision);
  }
}
