package dengine.examples.tutorial;

import dengine.examples.tutorial.Step.Create;
import dengine.examples.tutorial.Step.Edit;
import dengine.examples.tutorial.Step.Run;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Follows a page in one shell, as a reader would. Every command must succeed and print what the
/// page shows.
final class Walkthrough implements AutoCloseable {

  private static final String END = "walkthrough: exit code ";

  /// Only ends a hang.
  private static final Duration MAX_SILENCE = Duration.ofMinutes(15);

  private final Path directory;
  private final ChildProcess shell;

  Walkthrough(Path directory) {
    this.directory = directory;
    this.shell = Launcher.program("bash", "-o", "pipefail").directory(directory).start();
  }

  /// Takes the path of the page, and an empty directory.
  public static void main(String[] args) throws IOException {
    List<Step> steps = Step.of(Files.readString(Path.of(args[0])));
    try (var walkthrough = new Walkthrough(Path.of(args[1]))) {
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
    shell.close();
  }

  private void run(Run step) {
    System.out.println("$ " + step.command());
    shell.send("{ " + step.command() + "\n} </dev/null; printf '\\n" + END + "%d\\n' $?");
    var printed = new StringBuilder();
    String line = nextLine();
    for (; !line.startsWith(END); line = nextLine()) {
      printed.append(line).append('\n');
    }
    System.out.print(printed.toString().stripTrailing().indent(0));
    if (!line.equals(END + 0)) {
      throw new AssertionError("this command failed: " + step.command());
    }
    if (!step.matches(printed.toString())) {
      throw new AssertionError("the page shows other output:\n" + step.output());
    }
  }

  private String nextLine() {
    return shell.nextLine(MAX_SILENCE).orElseThrow(() -> new AssertionError("the shell has ended"));
  }
}
