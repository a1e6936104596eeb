package v0_3_0;

import dengine.api.KeyValue;
import dengine.api.Scan;
import dengine.client.GrpcClient;
import dengine.server.StandaloneEngine;
import java.util.List;
import java.util.Optional;
import support.Expect;
import support.Script;
import support.Servers;

/// A script whose transactions have comments that look like operations.
public final class CommentedScript {

  public static void main(String[] arguments) throws Exception {
    try (StandaloneEngine server = Servers.start(arguments[0]);
        GrpcClient client = Servers.clientOf(server).connect()) {
      Script script = new Script(arguments[0], server.address());
      for (String comment : List.of("delete leftovers", "put /work/new value")) {
        client.put("/work/old", "data");
        script.transaction(
            0,
            """
            mod("/owner") = "0"
            then

            # %s

            delete /work/ --prefix
            """
                .formatted(comment));
        Expect.equal(client.scan(Scan.prefix("/work/")).entries(), List.of());
      }
      script.transaction(0, "then\nput /text \"one\\ntwo\"\n");
      Expect.equal(client.get("/text").map(KeyValue::text), Optional.of("one\ntwo"));
    }
  }
}
