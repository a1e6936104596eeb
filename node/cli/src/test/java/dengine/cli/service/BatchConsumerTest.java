package dengine.cli.service;

import static dengine.cli.service.ShopNodes.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.service.Event;
import dengine.cli.context.ServiceToolCalls;
import dengine.embedded.EmbeddedService;
import dengine.proto.v1.InterveneRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A consumer of batches, as an application and its operator see it.
@Timeout(240)
final class BatchConsumerTest {
  private final List<List<Long>> calls = new CopyOnWriteArrayList<>();
  private ShopNodes nodes;
  private EmbeddedService<Post.State, Post.Mail> post;

  private interface Effect {
    void run(List<Long> numbers) throws Exception;
  }

  @BeforeEach
  void start(@TempDir Path directory) {
    nodes = new ShopNodes(directory, 1, Post.SERVICE, "monitoring.data_tools", "true");
    post = nodes.engines.get(1).service(Post.SERVICE);
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  private void publish(int events, int chars) {
    for (int i = 0; i < events; i++) {
      post.submit(new Post.Send("x".repeat(chars)));
    }
  }

  /// The action clears each batch, which must not affect what it gets next.
  private void consume(int maxEvents, Effect effect) {
    post.consumeBatches(
        "mail",
        maxEvents,
        events -> {
          List<Long> numbers = events.values().stream().map(Event::number).toList();
          events.clear();
          calls.add(numbers);
          effect.run(numbers);
        });
  }

  private void expectCalls(String expected) {
    eventually(() -> assertThat(calls).hasToString(expected));
  }

  private void expectStatus(String... parts) {
    eventually(() -> assertThat(nodes.output("status") + nodes.shell.err).contains(parts));
  }

  @Test
  void batchesAreBoundedInNumberAndBytes() {
    publish(4, 1);
    publish(4, 300_000);

    consume(4, _ -> {});

    expectCalls("[[1, 2, 3, 4], [5, 6, 7], [8]]");
    for (int invalid : List.of(0, 1001)) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> consume(invalid, _ -> {}))
          .withMessageContaining("permitted: 1 to 1000");
    }
  }

  @Test
  @Tag("medium")
  void aBatchHasTheIdsOfItsEventsAndMayBeKept() {
    List<SequencedMap<String, Event<Post.Mail>>> kept = new CopyOnWriteArrayList<>();
    publish(3, 1);

    post.consumeBatches("mail", 2, kept::add);

    eventually(() -> assertThat(kept).hasSize(2));
    assertThat(kept.getFirst().keySet()).containsExactly(Post.idOf(post, 1), Post.idOf(post, 2));
  }

  @Test
  @Tag("medium")
  void anActionThatFailsOnEveryBatchStillGetsThroughAllEvents() {
    publish(4, 1);

    consume(
        2,
        numbers -> {
          if (numbers.size() > 1) {
            throw new IOException("the request has timed out");
          }
        });

    expectCalls("[[1, 2], [1], [2], [3, 4], [3], [4]]");
  }

  @Test
  @Tag("medium")
  void anEventThatKeepsFailingIsNamedAndSkippedAlone() {
    publish(6, 1);
    consume(
        4,
        numbers -> {
          if (numbers.contains(2L)) {
            throw new IOException("no such recipient");
          }
        });
    expectStatus("on event 2 with java.io.IOException", "`dengine service skip post mail 2`");

    nodes.output("service", "pause", "post");
    eventually(() -> nodes.output("service", "skip", "post", "mail", "2"));
    nodes.output("service", "resume", "post");

    eventually(
        () ->
            assertThat(calls.stream().distinct().toList())
                .hasToString("[[1, 2, 3, 4], [1], [2], [3], [4], [5, 6]]"));
  }

  @Test
  @Tag("slow")
  void aSkipInABatchThatHangsDropsNothingAndIsolatesItsEvents() {
    publish(6, 1);
    consume(
        4,
        numbers -> {
          if (numbers.contains(3L)) {
            new CountDownLatch(1).await();
          }
        });
    expectStatus("working on events 1 to 4", "`dengine service skip post mail 1`");

    expectNoSkip("events 1 to 4 are repeated one by one");
    expectStatus("working on event 3 ");
    nodes.output("service", "skip", "post", "mail", "3");

    expectCalls("[[1, 2, 3, 4], [1], [2], [3], [4], [5, 6]]");
  }

  private void expectNoSkip(String reason) {
    assertThat(nodes.run("service", "skip", "post", "mail", "1")).isEqualTo(3);
    assertThat(nodes.shell.err).contains("nothing was skipped", reason);
  }

  @Test
  @Tag("medium")
  void onlyTheLeaderSkipsAnEventThatHasNotFailedDuringAPause(@TempDir Path directory) {
    nodes.close();
    nodes = new ShopNodes(directory, 2, Post.SERVICE, "monitoring.data_tools", "true");
    nodes.elect(2);
    eventually(() -> nodes.output("service", "pause", "post"));
    for (var engine : nodes.engines.values()) {
      post = engine.service(Post.SERVICE);
      consume(4, _ -> {});
    }
    publish(2, 1);
    eventually(() -> assertThat(nodes.output("service", "consumers", "post")).contains("mail"));

    var request = InterveneRequest.newBuilder().setService("post");
    request.getSkipBuilder().setConsumer("mail").setEvent(1);
    List<String> followerFirst = List.of(nodes.endpoints().split(","));
    try (var tools = new ServiceToolCalls(nodes.shell.connector, followerFirst, ShopNodes.LONG)) {
      assertThatThrownBy(() -> tools.intervene(request.build()))
          .hasMessageContaining("only the leader");
    }

    nodes.output("service", "skip", "post", "mail", "1");
    nodes.output("service", "resume", "post");
    expectCalls("[[2]]");
  }

  @Test
  @Tag("medium")
  void aPauseTakesEffectAfterTheCurrentBatch() {
    CompletableFuture<Void> paused = new CompletableFuture<>();
    publish(4, 1);
    consume(3, _ -> paused.get());
    expectCalls("[[1, 2, 3]]");

    expectNoSkip("has not failed or hung alone");
    nodes.output("service", "pause", "post");
    expectNoSkip("wait for the current batch");
    paused.complete(null);
    eventually(
        () -> assertThat(nodes.output("service", "consumers", "post")).containsPattern("mail +3"));
    publish(1, 1);
    nodes.output("service", "resume", "post");

    expectCalls("[[1, 2, 3], [4, 5]]");
  }
}
