package org.tallyring.benchmarks.rankings;

import com.google.errorprone.annotations.Immutable;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A load whose calls start on schedule, whatever their latency. All rates are per second.
 *
 * @param writes labelled increments of the Java client, a multiple of {@link SteadyWrites#RATE}
 * @param counts counts of one key, from gRPC stubs
 * @param ranks ranks of one key, from gRPC stubs
 * @param records {@code Record} calls with one increment, from gRPC stubs
 */
@Immutable
record Rates(int writes, int counts, int ranks, int records) {

  /** Lists the rates that are not zero. */
  String describe() {
    return Stream.of(
            part(writes, "labelled writes"),
            part(counts, "counts"),
            part(ranks, "ranks"),
            part(records, "`Record` calls"))
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining(", "));
  }

  private static String part(int rate, String calls) {
    return rate == 0 ? "" : String.format(Locale.ROOT, "%,d %s/s", rate, calls);
  }
}
