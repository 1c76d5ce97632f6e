package org.tallyring.test;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A temporary directory that is deleted at JVM exit, after the resources that use it are closed.
 */
final class Workspace {

  private static final class Holder {
    static final Workspace INSTANCE = new Workspace();
  }

  private final Path directory;
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();

  private Workspace() {
    try {
      directory = Files.createTempDirectory("tallyring-test-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Runtime.getRuntime().addShutdownHook(new Thread(this::cleanUp, "tallyring-test-end"));
  }

  static Workspace ofThisJvm() {
    return Holder.INSTANCE;
  }

  /** Creates a subdirectory. */
  Path newDirectory(String name) {
    try {
      return Files.createTempDirectory(directory, name + "-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Registers a resource to close before the directory is deleted, in reverse order of
   * registration.
   */
  synchronized void closeAtExit(AutoCloseable resource) {
    resources.push(resource);
  }

  private synchronized void cleanUp() {
    try {
      while (!resources.isEmpty()) {
        resources.pop().close();
      }
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    } catch (Exception e) {
      System.err.println("cannot delete " + directory + ": " + e);
    }
  }
}
