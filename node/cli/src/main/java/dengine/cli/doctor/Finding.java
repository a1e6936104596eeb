package dengine.cli.doctor;

/// The result of a check.
///
/// @param subject what was checked
/// @param verdict how serious the result is
/// @param detail what was found and, unless the verdict is OK, what to do
public record Finding(String subject, Verdict verdict, String detail) {

  /// How serious a finding is.
  public enum Verdict {
    /// Everything is fine.
    OK,
    /// The check needs options that were not given.
    SKIPPED,
    /// A node can run, but more slowly or less safely.
    WARNING,
    /// A node cannot run.
    FAILURE
  }

  static Finding ok(String subject, String detail) {
    return new Finding(subject, Verdict.OK, detail);
  }

  static Finding warning(String subject, String detail) {
    return new Finding(subject, Verdict.WARNING, detail);
  }

  static Finding failure(String subject, String detail) {
    return new Finding(subject, Verdict.FAILURE, detail);
  }
}
