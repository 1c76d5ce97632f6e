package org.tallyring.benchmarks.process;

import com.google.common.collect.Streams;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Starts and ends the run of a benchmark. */
public final class Runs {

  /** The directories to clean up at exit, and whether to keep each. */
  private static final Map<Path, Boolean> DIRECTORIES = new ConcurrentHashMap<>();

  private static volatile boolean failed;

  private Runs() {}

  /**
   * Runs a picocli command, to which it adds {@code --help}, and exits with its result. Even an
   * interrupted run leaves no process behind.
   */
  public static void execute(Callable<Integer> benchmark, String[] args) {
    CommandLine command =
        new CommandLine(benchmark)
            .setCaseInsensitiveEnumValuesAllowed(true)
            // benchmarks/run passes --tally, which the user may override.
            .setOverwrittenOptionsAllowed(true);
    command
        .getCommandSpec()
        .addOption(
            OptionSpec.builder("-h", "--help")
                .usageHelp(true)
                .description("Shows this help.")
                .build());
    Runtime.getRuntime().addShutdownHook(new Thread(Runs::end));
    int exitCode = command.execute(args);
    failed = exitCode != 0;
    System.exit(exitCode);
  }

  private static void end() {
    List<ProcessHandle> children = ProcessHandle.current().children().toList();
    children.forEach(ProcessHandle::destroyForcibly);
    children.forEach(child -> child.onExit().join());
    DIRECTORIES.forEach((directory, keep) -> cleanUp(directory, keep || failed));
  }

  /** Returns a directory that is deleted at exit, unless it is to be kept or the run has failed. */
  public static Path cleanUpAtExit(Path directory, boolean keep) {
    DIRECTORIES.put(directory, keep);
    return directory;
  }

  /** The size of the files in a directory tree; 0 if it does not exist. */
  public static long bytes(Path directory) {
    return Streams.stream(MoreFiles.fileTraverser().breadthFirst(directory))
        .filter(Files::isRegularFile)
        .mapToLong(file -> file.toFile().length())
        .sum();
  }

  /** Deletes the directory of a run whose servers have ended, or prints where it is. */
  public static void cleanUp(Path directory, boolean keep) {
    if (keep) {
      System.err.println("The data and the logs are in " + directory);
      return;
    }
    try {
      MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
    } catch (IOException e) {
      System.err.println("cannot delete " + directory + ": " + e);
    }
  }
}
