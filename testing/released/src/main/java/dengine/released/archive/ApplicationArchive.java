package dengine.released.archive;

import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import dengine.released.application.ApplicationMain;
import dengine.released.support.Facts;
import dengine.released.support.Workspace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// The data of an application with its own state machine, which [ApplicationMain] opens.
///
/// @param application `ledger` or `catalog`
record ApplicationArchive(String application, Layout layout) implements Archive {

  private static final Duration TIMEOUT = Duration.ofMinutes(8);

  @Override
  public List<String> check(Path stored, Workspace workspace) throws IOException {
    layout.unpack(stored, workspace);
    return run(application, workspace).differencesFrom(Facts.read(stored.resolve(Layout.EXPECTED)));
  }

  /// Packs the data in a workspace. It then opens a copy to record what only happens afterwards,
  /// such as timers that fire.
  ///
  /// @param written what the application reported before it was killed
  void record(Facts written, Workspace workspace, Path archive) throws IOException {
    workspace.pack(layout.files(), archive.resolve(Layout.DATA));
    try (Workspace copy = new Workspace(workspace.path(archive.getFileName().toString()))) {
      layout.unpack(archive, copy);
      Facts opened = run(application, copy);
      List<String> differences = opened.only(written::has).differencesFrom(written);
      if (!differences.isEmpty()) {
        throw new IllegalStateException("this build misreads its own data: " + differences);
      }
      opened.write(archive.resolve(Layout.EXPECTED));
    }
  }

  /// Runs a task of [ApplicationMain], and returns the facts that it reports.
  Facts run(String task, Workspace workspace) throws IOException {
    Path facts = workspace.path(task + ".json");
    Path log = workspace.path(task + ".log");
    Launcher java =
        Launcher.java(
            List.of("-Xmx400m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
            ApplicationMain.class.getName(),
            task,
            layout.endpoints(),
            facts.toString());
    try (ChildProcess process = workspace.isolate(java).logTo(log).start()) {
      if (!process.exitsWithin(TIMEOUT) || process.awaitExit() != 0) {
        throw new IllegalStateException("the application failed: " + Workspace.tail(log));
      }
    }
    return Facts.read(facts);
  }
}
