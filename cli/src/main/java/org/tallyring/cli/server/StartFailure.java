package org.tallyring.cli.server;

import com.google.common.base.Throwables;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.util.List;

/** Turns a server's start-up failure into a message that says what to change. */
final class StartFailure {

  private StartFailure() {}

  /**
   * Describes the root cause.
   *
   * @param ports the server's listen addresses, which it must have released
   */
  static String reason(Throwable failure, List<ListeningPort> ports) {
    Throwable root = Throwables.getRootCause(failure);
    String message = root.getMessage() == null ? root.toString() : root.getMessage();
    if (root instanceof FileSystemException file) {
      return message + ": " + problem(file);
    }
    // Matches the message, because some libraries do not throw a BindException.
    if (message.contains("Address already in use")
        || message.contains("assign requested address")) {
      for (ListeningPort port : ports) {
        String problem = port.problem();
        if (problem != null) {
          return problem;
        }
      }
    }
    return message;
  }

  /** The JDK's message has only the path, unless the operating system gave a reason. */
  private static String problem(FileSystemException failure) {
    if (failure instanceof AccessDeniedException) {
      return "permission denied (expected: a directory that this user can write to)";
    }
    if (failure instanceof FileAlreadyExistsException) {
      return "is a file (expected: a directory)";
    }
    return "cannot be used (expected: a directory that this user can write to)";
  }
}
