package org.tallyring.benchmarks.scaling;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The work of one thread, from Linux's {@code /proc}.
 *
 * @param process the name of its process, such as {@code shard-1}
 * @param compiler whether it belongs to the JIT compiler
 * @param switches how often it was scheduled onto a core
 */
record ThreadWork(String process, boolean compiler, long cpuNanos, long switches) {

  /** Reads the totals of all threads of some processes, which are given by name and pid. */
  static Map<Path, ThreadWork> read(Map<String, Long> pids) {
    Map<Path, ThreadWork> threads = new HashMap<>();
    pids.forEach(
        (process, pid) -> {
          try (Stream<Path> tasks = Files.list(Path.of("/proc/" + pid, "task"))) {
            tasks.forEach(task -> read(process, task).ifPresent(work -> threads.put(task, work)));
          } catch (IOException e) {
            throw new UncheckedIOException(process + " has exited", e);
          }
        });
    return threads;
  }

  private static Optional<ThreadWork> read(String process, Path task) {
    try {
      boolean compiler = Files.readString(task.resolve("comm")).contains(" Compiler");
      String[] fields = Files.readString(task.resolve("schedstat")).strip().split(" ", -1);
      return Optional.of(
          new ThreadWork(process, compiler, Long.parseLong(fields[0]), Long.parseLong(fields[2])));
    } catch (IOException ended) {
      return Optional.empty();
    }
  }

  /** The work between two readings, without that of threads that have ended. */
  static List<ThreadWork> between(Map<Path, ThreadWork> first, Map<Path, ThreadWork> last) {
    return last.entrySet().stream()
        .map(each -> each.getValue().minus(first.get(each.getKey())))
        .toList();
  }

  private ThreadWork minus(@Nullable ThreadWork earlier) {
    return earlier == null
        ? this
        : new ThreadWork(
            process, compiler, cpuNanos - earlier.cpuNanos, switches - earlier.switches);
  }
}
