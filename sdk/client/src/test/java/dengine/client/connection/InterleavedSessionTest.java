package dengine.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.interleaving.ModelThreads;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.function.Consumer;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A model checker runs the thread that dials a server, the loop, and the thread that closes the
/// client in many different orders.
@SuppressWarnings("missing-explicit-ctor") // public because the model checker asks for it
public class InterleavedSessionTest {

  private static final int INVOCATIONS = ModelThreads.invocations(50);

  @Test
  @Tag("slow")
  void aConnectionThatIsDialledWhileTheClientClosesIsShut() {
    Lincheck.runConcurrentTest(
        INVOCATIONS,
        () -> {
          SilentChannel channel = new SilentChannel();
          DiallingLoop loop = new DiallingLoop(channel);
          CallDispatcher dispatcher =
              new CallDispatcher(List.of("here:1"), ClientOptions.DEFAULT, loop);
          ModelThreads.share(dispatcher, channel, loop);
          loop.runSteps();
          // On the loop: elsewhere it would wait, in real time, for a step of the model.
          loop.execute(dispatcher::close);
          ModelThreads.run(loop.threads, loop::runSteps, loop::lookUp);
          loop.runSteps();
          if (!channel.isShutdown()) {
            throw new AssertionError("a connection is left");
          }
        });
  }

  @Test
  void aConnectionThatIsDialledJustBeforeTheLoopEndsIsShut() {
    SilentChannel channel = new SilentChannel();
    DiallingLoop loop =
        new DiallingLoop(channel) {
          @Override
          public void close() {
            // After the last of the client's steps, before the loop rejects further ones.
            ModelThreads.run(threads, this::lookUp);
            super.close();
          }
        };
    CallDispatcher dispatcher = new CallDispatcher(List.of("here:1"), ClientOptions.DEFAULT, loop);
    loop.runSteps();

    loop.execute(dispatcher::close);
    loop.runSteps();

    assertThat(channel.isShutdown()).isTrue();
  }

  /// Dials on a separate thread, like a name lookup.
  private static class DiallingLoop extends SteppedLoop {
    private final ManagedChannel channel;
    private Runnable lookUp = () -> {};

    DiallingLoop(ManagedChannel channel) {
      this.channel = channel;
    }

    @Override
    public void dial(
        String address, int attempt, Consumer<ManagedChannel> dialled, Consumer<String> failed) {
      lookUp = () -> dialled.accept(channel);
    }

    final void lookUp() {
      lookUp.run();
    }
  }
}
