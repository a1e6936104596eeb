package conduit.service;

import static org.assertj.core.api.Assertions.assertThat;

import conduit.service.Articles.GetArticle;
import conduit.service.Articles.Publish;
import conduit.service.Users.Register;
import dengine.api.service.ServiceClient;
import dengine.testkit.cluster.Cluster;
import dengine.testkit.junit.DengineCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Runs three real nodes inside the test's JVM.
@DengineCluster(services = Conduit.class)
final class FailoverTest {

  @Test
  void anArticleSurvivesTheLeader(ServiceClient<Mail> conduit, Cluster cluster) {
    long ada = conduit.submit(new Register("ada", "ada@example.com", "hash")).id();
    var published = conduit.submit(new Publish(ada, "Notes", "About", "Text", List.of("raft")));

    cluster.crash(cluster.awaitLeader());

    assertThat(conduit.query(new GetArticle(ada, published.slug()))).isEqualTo(published);
  }
}
