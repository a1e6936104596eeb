package dengine.server;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EmbeddedNode;
import dengine.embedded.Replica;
import dengine.engine.spi.StateMachine;
import dengine.machine.Codec;
import dengine.machine.SimpleStateMachine;
import dengine.server.config.ServerConfig;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;

/// Every kind of node that starts from settings.
enum NodeKind {
  SERVER,
  ENGINE,
  REPLICA,
  LOW_LEVEL_REPLICA;

  /// A running node, and how to stop it.
  record Running(EmbeddedNode node, Runnable stop) implements AutoCloseable {
    Running(EmbeddedNode node) {
      this(node, node::close);
    }

    @Override
    public void close() {
      stop.run();
    }
  }

  boolean storesKeys() {
    return this == SERVER || this == ENGINE;
  }

  Running start(ServerConfig config) {
    return switch (this) {
      case SERVER -> {
        StandaloneEngine server = StandaloneEngine.start(config);
        yield new Running(server.engine(), server::close);
      }
      case ENGINE -> new Running(EmbeddedEngine.builder(config).start());
      case REPLICA -> new Running(Replica.builder(config, Stateless::new).start());
      case LOW_LEVEL_REPLICA ->
          new Running(Replica.builder(config, "empty", new LowLevel()).start());
    };
  }

  static final class Stateless implements SimpleStateMachine<String, String> {
    @Override
    public Codec<String> codec() {
      return Codec.string();
    }

    @Override
    public String apply(String command) {
      return command;
    }

    @Override
    public void save(OutputStream out) {}

    @Override
    public void load(InputStream in) {}
  }

  private static final class LowLevel implements StateMachine {
    @Override
    public void apply(Batch batch) {}

    @Override
    public Optional<View> view() {
      return Optional.of(
          new View() {
            @Override
            public void writeTo(OutputStream out) {}

            @Override
            public void close() {}
          });
    }

    @Override
    public void restore(InputStream snapshot, long index, long time) {}
  }
}
