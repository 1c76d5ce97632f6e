package org.tallyring.benchmarks.rankings;

import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;
import com.google.common.primitives.Doubles;
import com.google.common.util.concurrent.Uninterruptibles;
import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.benchmarks.rankings.Callers.Caller;

/**
 * Measures callers, and prints each result at once as a row of a Markdown table. Not thread-safe.
 */
final class RankingsTable {

  private static final List<String> COLUMNS =
      List.of(
          "Rate, 1/s",
          "p50, ms",
          "p99, ms",
          "First, ms",
          "CPU/call, ms",
          "Cores",
          "Baseline",
          "JIT cores");

  private final Duration length;
  private boolean failed;

  RankingsTable(Duration length) {
    this.length = length;
  }

  void printHeader() {
    print("Row", COLUMNS.stream(), "Errors");
    System.out.println("|---|" + "--:|".repeat(COLUMNS.size()) + "---|");
  }

  /**
   * Measures the server without the callers, warms them up, and measures them.
   *
   * @param tenant polls concurrently, and gets a row of its own; may be empty
   */
  void measure(
      String name,
      Supplier<ServerCpu> cpu,
      List<Caller> callers,
      int warmUpCalls,
      List<Caller> tenant) {
    // Each row has its own baseline, because writes get cheaper while the JVM warms up.
    ServerCpu idle = cpu.get();
    Uninterruptibles.sleepUninterruptibly(length.dividedBy(2));
    double baseline = cpu.get().coresSince(idle);
    Callers warmTenant = new Callers(tenant, Callers.REFRESH_PAUSE, Duration.ZERO, warmUpCalls);
    Callers warm = new Callers(callers, Callers.REFRESH_PAUSE, Duration.ZERO, warmUpCalls).await();
    warmTenant.await();
    ServerCpu start = cpu.get();
    Callers measuredTenant = new Callers(tenant, Callers.REFRESH_PAUSE, length, 1);
    Callers measured = new Callers(callers, Callers.REFRESH_PAUSE, length, 1).await();
    ServerCpu end = cpu.get();
    double cores = end.coresSince(start);
    add(
        name,
        warm,
        measured,
        (cores - baseline) * 1e3 / measured.perSecond(),
        cores,
        baseline,
        end.jitCoresSince(start));
    if (!tenant.isEmpty()) {
      add("tenant during " + name, warmTenant, measuredTenant.await());
    }
  }

  /** Adds the rate and the latencies of callers, followed by the CPU columns, if any. */
  private void add(String name, Callers warm, Callers measured, double... cpu) {
    double[] calls = {
      measured.perSecond(), measured.millis(50), measured.millis(99), warm.firstMillis()
    };
    Multiset<String> errors = Multisets.sum(warm.errors(), measured.errors());
    failed |= !errors.isEmpty();
    addFigures(name, Doubles.concat(calls, cpu), errors.isEmpty() ? "0" : errors.toString());
  }

  private static void addFigures(String name, double[] figures, String errors) {
    print(
        name,
        IntStream.range(0, COLUMNS.size())
            .mapToObj(i ->
                i < figures.length && Double.isFinite(figures[i])
                    ? new BigDecimal(figures[i], new MathContext(3)).toPlainString()
                    : ""),
        errors);
  }

  private static void print(String name, Stream<String> cells, String errors) {
    System.out.printf(
        "| %-24s |%s %s |%n",
        name, cells.map(cell -> " %12s |".formatted(cell)).collect(Collectors.joining()), errors);
  }

  boolean hasErrors() {
    return failed;
  }
}
