package org.tallyring.cli.server;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.util.List;

/** Why a server did not start, in words that say what to change. */
final class StartFailure {

  private StartFailure() {}

  /**
   * The reason.
   *
   * @param ports where the server was to listen; it must not do so any more
   */
  static String reason(Throwable failure, List<ListeningPort> ports) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String message = root.getMessage() == null ? root.toString() : root.getMessage();
    if (root instanceof FileSystemException file) {
      return message + ": " + problem(file);
    }
    // Of some libraries this is no BindException.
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

  /** Java has only the path in the message, unless the system gave a reason of its own. */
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
