package org.tallyring.benchmarks.rankings;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.stream.Stream;

/**
 * The CPU time of server processes up to an instant, in nanoseconds. JIT compilation is separate,
 * because for minutes it varies by more than a refresh costs.
 */
public record ServerCpu(long at, double work, double jit) {

  private static final double NANOS_PER_TICK = 1e7;

  /** Reads the CPU time of JVMs, on Linux. */
  public static ServerCpu of(Collection<Long> pids) {
    double total = 0;
    double jit = 0;
    for (long pid : pids) {
      total +=
          ProcessHandle.of(pid)
              .flatMap(process -> process.info().totalCpuDuration())
              .orElseThrow(
                  () -> new IllegalStateException("server " + pid + " has exited; see its log"))
              .toNanos();
      try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid, "task"))) {
        jit += threads.mapToDouble(ServerCpu::compilerNanos).sum();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return new ServerCpu(System.nanoTime(), total - jit, jit);
  }

  private static double compilerNanos(Path thread) {
    try {
      String stat = Files.readString(thread.resolve("stat"));
      // After the name, utime and stime are the 12th and 13th field.
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      return stat.contains(" CompilerThre")
          ? (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * NANOS_PER_TICK
          : 0;
    } catch (IOException ended) {
      return 0;
    }
  }

  public double coresSince(ServerCpu start) {
    return (work - start.work) / (at - start.at);
  }

  double jitCoresSince(ServerCpu start) {
    return (jit - start.jit) / (at - start.at);
  }
}
