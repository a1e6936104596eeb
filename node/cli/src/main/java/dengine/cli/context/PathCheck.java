package dengine.cli.context;

import dengine.server.config.check.PathMistakes;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;

/// Checks the paths of a command line before the command uses them, and describes file errors in
/// words: many exceptions of the JDK contain nothing but the path.
public final class PathCheck {

  private PathCheck() {}

  /// Checks that a file can be read.
  ///
  /// @param what the file's role in messages, such as "backup"
  /// @throws CommandException if it cannot be read
  public static void file(Path file, String what) {
    if (Files.isDirectory(file)) {
      throw error(what, file, "is a directory: specify a file");
    }
    readable(file, what);
  }

  /// Checks that a directory can be read.
  ///
  /// @param what the directory's role in messages, such as "data directory"
  /// @throws CommandException if it cannot be read
  public static void directory(Path directory, String what) {
    if (Files.exists(directory) && !Files.isDirectory(directory)) {
      throw error(what, directory, "is a file: specify the directory");
    }
    readable(directory, what);
  }

  private static void readable(Path path, String what) {
    if (!Files.exists(path)) {
      throw error(what, path, "does not exist: check the path");
    }
    if (!Files.isReadable(path)) {
      throw error(
          what,
          path,
          "cannot be read: check its owner and permissions, and which user you are"
              + " running as");
    }
  }

  /// Checks that the path is free for a new directory, or is a directory.
  ///
  /// @throws CommandException if a file has this path
  public static void toBeMade(Path directory) {
    if (Files.exists(directory) && !Files.isDirectory(directory)) {
      throw error("", directory, "is a file: choose a directory that is empty or does not exist");
    }
  }

  /// Checks that the directory of a new file exists.
  ///
  /// @throws CommandException if it does not
  public static void toBeWritten(Path file) {
    Path parent = file.toAbsolutePath().getParent();
    if (parent == null || Files.isDirectory(parent)) {
      return;
    }
    String why =
        Files.exists(parent)
            ? parent + " is not a directory: choose another path"
            : "directory " + parent + " does not exist: create it first, or choose another path";
    throw error("", file, "cannot be written, " + PathMistakes.inSpelling(file).orElse(why));
  }

  private static CommandException error(String what, Path path, String why) {
    String subject = what.isEmpty() ? "" : what + " ";
    return new CommandException(ExitCode.NODE_STOPPED, subject + path + " " + why);
  }

  /// Describes a file error with its path, if that is known, and without names of Java classes.
  public static String text(IOException failure) {
    if (failure instanceof FileSystemException known && known.getFile() != null) {
      return known.getFile() + ": " + reason(failure);
    }
    return reason(failure);
  }

  /// Describes a file error without its path.
  public static String reason(IOException failure) {
    return switch (failure) {
      case NoSuchFileException _ -> "no such file or directory: check the path";
      case AccessDeniedException _ -> "permission denied: check the owner and permissions";
      case FileAlreadyExistsException _ -> "already exists: choose another name";
      case NotDirectoryException _ -> "not a directory: choose another path";
      case DirectoryNotEmptyException _ -> "not empty";
      case FileSystemException known when known.getReason() != null ->
          String.valueOf(known.getReason());
      default ->
          failure.getMessage() == null
              ? failure.getClass().getSimpleName()
              : String.valueOf(failure.getMessage());
    };
  }
}
