package planted.engine;

import java.io.IOException;

final class Spawner {
  void start() throws IOException {
    new ProcessBuilder("true").start();
    Runtime.getRuntime().exec(new String[] {"true"});
  }
}
