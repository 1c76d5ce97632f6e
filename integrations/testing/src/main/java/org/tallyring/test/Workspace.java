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

/** A temporary folder that goes away when the JVM ends, after what uses it was closed. */
final class Workspace {

  private static final class OfThisJvm {
    static final Workspace INSTANCE = new Workspace();
  }

  private final Path folder;
  private final Deque<AutoCloseable> users = new ArrayDeque<>();

  private Workspace() {
    try {
      folder = Files.createTempDirectory("tallyring-test-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Runtime.getRuntime().addShutdownHook(new Thread(this::end, "tallyring-test-end"));
  }

  static Workspace ofThisJvm() {
    return OfThisJvm.INSTANCE;
  }

  /** A new folder in it. */
  Path newFolder(String name) {
    try {
      return Files.createTempDirectory(folder, name + "-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Closes this before the folder goes, the last one first. */
  synchronized void closeAtExit(AutoCloseable user) {
    users.push(user);
  }

  private synchronized void end() {
    try {
      while (!users.isEmpty()) {
        users.pop().close();
      }
      delete(folder);
    } catch (Exception e) {
      System.err.println("cannot delete " + folder + ": " + e);
    }
  }

  /** Deletes a folder with all that is in it. */
  static void delete(Path folder) throws IOException {
    Files.walkFileTree(
        folder,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.delete(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path left, @Nullable IOException failure)
              throws IOException {
            if (failure != null) {
              throw failure;
            }
            Files.delete(left);
            return FileVisitResult.CONTINUE;
          }
        });
  }
}
