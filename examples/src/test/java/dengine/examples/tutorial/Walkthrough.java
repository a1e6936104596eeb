package dengine.examples.tutorial;

import static java.nio.charset.StandardCharsets.UTF_8;

import dengine.examples.tutorial.Step.Create;
import dengine.examples.tutorial.Step.Edit;
import dengine.examples.tutorial.Step.Run;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Follows a page in one shell, as a reader would. Every command must succeed and print what the
/// page shows. It needs only the JDK, so that it can be launched as a source file.
final class Walkthrough implements AutoCloseable {

  private static final String END = "walkthrough: exit code ";

  /// Only ends a hang.
  private static final int MAX_MINUTES = 30;

  private final Path directory;
  private final Process shell;
  private final Writer input;
  private final BufferedReader output;

  Walkthrough(Path directory) throws IOException {
    this.directory = directory;
    shell =
        new ProcessBuilder("bash", "-o", "pipefail")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    input = shell.outputWriter(UTF_8);
    output = shell.inputReader(UTF_8);
  }

  /// Takes the path of the page, and an empty directory.
  public static void main(String[] args) throws IOException {
    List<Step> steps = Step.of(Files.readString(Path.of(args[0])));
    try (var walkthrough = new Walkthrough(Path.of(args[1]))) {
      Runtime.getRuntime().addShutdownHook(new Thread(walkthrough::close));
      CompletableFuture.delayedExecutor(MAX_MINUTES, TimeUnit.MINUTES).execute(walkthrough::close);
      walkthrough.follow(steps);
    }
  }

  void follow(List<Step> steps) throws IOException {
    for (Step step : steps) {
      switch (step) {
        case Create create -> {
          Path file = directory.resolve(create.file());
          Files.createDirectories(file.getParent());
          Files.writeString(file, create.content());
        }
        case Edit edit -> {
          Path file = directory.resolve(edit.file());
          Files.writeString(file, edit.applyTo(Files.readString(file)));
        }
        case Run run -> run(run);
      }
    }
  }

  /// Ends the shell, and whatever it has started in the background.
  @Override
  public void close() {
    shell.descendants().forEach(ProcessHandle::destroyForcibly);
    shell.destroyForcibly();
  }

  private void run(Run step) throws IOException {
    System.out.println("$ " + step.command());
    input.write("{ " + step.command() + "\n} </dev/null; printf '\\n" + END + "%d\\n' $?\n");
    input.flush();
    var printed = new StringBuilder();
    String line = output.readLine();
    for (; line != null && !line.startsWith(END); line = output.readLine()) {
      printed.append(line).append('\n');
    }
    System.out.print(printed.toString().stripTrailing().indent(0));
    if (!(END + 0).equals(line)) {
      throw new AssertionError("this command failed: " + step.command());
    }
    if (!step.matches(printed.toString())) {
      throw new AssertionError("the page shows other output:\n" + step.output());
    }
  }
}
