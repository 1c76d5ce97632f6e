package org.tallyring.test;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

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
      delete(directory);
    } catch (Exception e) {
      System.err.println("cannot delete " + directory + ": " + e);
    }
  }

  /** Deletes a directory recursively. */
  static void delete(Path directory) throws IOException {
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.delete(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path visited, @Nullable IOException failure)
              throws IOException {
            if (failure != null) {
              throw failure;
            }
            Files.delete(visited);
            return FileVisitResult.CONTINUE;
          }
        });
  }
}
