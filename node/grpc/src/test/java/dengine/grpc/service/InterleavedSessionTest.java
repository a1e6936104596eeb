package dengine.grpc.service;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.fake.FakeStore;
import dengine.fixtures.interleaving.ModelThreads;
import dengine.grpc.call.RequestCounter;
import dengine.grpc.call.RequestMemory;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.fake.FakeService;
import dengine.grpc.request.RequestPipelines;
import dengine.proto.v1.Command;
import dengine.proto.v1.FindLeader;
import dengine.proto.v1.Members;
import dengine.proto.v1.Reply;
import dengine.proto.v1.SessionRequest;
import dengine.proto.v1.SessionResponse;
import dengine.proto.v1.Welcome;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Lets a model checker interleave the threads of a session: the call's, the network's, and those
/// that complete commands.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
@Tag("slow")
public class InterleavedSessionTest {

  private static final int INVOCATIONS = ModelThreads.invocations(50);

  /// More, since they have fewer steps.
  private static final int SHORT_INVOCATIONS = ModelThreads.invocations(500);

  private static final SessionRequest MEMBERS =
      request(Command.newBuilder().setId(1).setMembers(Members.getDefaultInstance()));
  private static final SessionRequest LEADER =
      request(Command.newBuilder().setId(2).setLeader(FindLeader.getDefaultInstance()));

  @Test
  void aRequestAtTheEndOfARunLeadsToAnotherRun() {
    Lincheck.runConcurrentTest(
        SHORT_INVOCATIONS,
        () -> {
          Counter counter = new Counter();
          ModelThreads.share(counter);
          ModelThreads.run(
              new ModelThreads(),
              () -> {
                counter.news.addAndGet(1);
                counter.task.runNow();
              },
              () -> {
                counter.news.addAndGet(10);
                counter.task.request();
              });
          if (counter.broken || counter.seen != 11) {
            throw new AssertionError(counter.seen);
          }
        });
  }

  @Test
  void commandsThatArriveBeforeTheHalfCloseGetAReply() {
    ModelCall call = new ModelCall();
    SessionStream session = session(call, new FakeStore(), Runnable::run);
    boolean[] came = new boolean[1];
    // In the middle of a run, after the session has looked for commands.
    call.meanwhile =
        () -> {
          if (!came[0]) {
            came[0] = true;
            session.onNext(MEMBERS);
            session.onCompleted();
          }
        };

    session.welcome(Welcome.getDefaultInstance());

    assertThat(call.repliedIds).containsExactly(1L);
    assertThat(call.completed).isEqualTo(1);
  }

  @Test
  void everyCommandGetsOneReplyBeforeTheEnd() {
    Object[] samples = warmUp();
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          ModelCall call = new ModelCall();
          FakeStore store = new FakeStore();
          store.leader = Optional.empty();
          CompletableFuture<Void> gate = new CompletableFuture<>();
          store.gate = gate;
          SessionStream session = session(call, store, Runnable::run);
          session.welcome(Welcome.getDefaultInstance());
          session.onNext(LEADER);
          ModelThreads.share(call, session, gate, samples);
          ModelThreads.run(
              new ModelThreads(),
              () -> {
                session.onNext(MEMBERS);
                session.onCompleted();
              },
              () -> gate.complete(null));
          boolean both =
              call.repliedIds.size() == 2 && call.repliedIds.containsAll(List.of(1L, 2L));
          if (call.completed != 1 || !both) {
            throw new AssertionError(call.completed + " " + call.repliedIds);
          }
        });
  }

  /// Initializes protobuf outside the model checker, and returns objects of the classes that a
  /// session uses. Lincheck allows each invocation 30 s, which includes instrumenting the classes
  /// that it meets. It instruments the objects that the test's lambda captures before that starts.
  private static Object[] warmUp() {
    SessionStream session = session(new ModelCall(), new FakeStore(), Runnable::run);
    session.onNext(MEMBERS);
    SessionResponse.Builder response = SessionResponse.newBuilder();
    Reply.Builder reply = Reply.newBuilder();
    Welcome welcome = Welcome.getDefaultInstance();
    return new Object[] {
      session, MEMBERS, LEADER, welcome, response, response.build(), reply, reply.build()
    };
  }

  private static SessionRequest request(Command.Builder command) {
    return SessionRequest.newBuilder().addCommands(command).build();
  }

  private static SessionStream session(ModelCall call, FakeStore store, Executor network) {
    return new SessionStream(
        call,
        new RequestPipelines(new FakeService(store), ServiceOptions.DEFAULT, new RequestCounter()),
        new SessionCommands(ServiceOptions.DEFAULT, null),
        network,
        new RequestMemory(),
        ended -> {});
  }

  /// Plain fields on purpose: they are correct only if there is one run at a time. There are no
  /// threads but the two that request runs, and no queue, whose steps would hide the few that
  /// matter.
  private static final class Counter {
    final AtomicInteger news = new AtomicInteger();
    final CoalescingTask task = new CoalescingTask(Runnable::run, this::run);
    int seen;
    boolean broken;
    private boolean running;

    private void run() {
      broken |= running;
      running = true;
      seen += news.getAndSet(0);
      running = false;
    }
  }
}
