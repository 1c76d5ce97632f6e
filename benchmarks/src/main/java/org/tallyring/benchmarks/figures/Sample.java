package org.tallyring.benchmarks.figures;

import com.google.common.base.Splitter;
import java.util.List;

/** One measurement of a call. */
record Sample(double perSecond, double p99Millis, long failures) {

  /** Reads the output of {@code grpc-calls}. */
  static Sample ofGrpcCalls(String output) {
    List<String> fields = Splitter.on(' ').splitToList(output.strip());
    return new Sample(
        Double.parseDouble(fields.get(0)),
        Double.parseDouble(fields.get(1)),
        Long.parseLong(fields.get(2)));
  }

  /** Reads the CSV of {@code redis-benchmark}, which exits at the first failure. */
  static Sample ofRedisBenchmark(String csv) {
    List<String> lines = csv.strip().lines().toList();
    Splitter cells = Splitter.on("\",\"");
    List<String> names = cells.splitToList(lines.get(lines.size() - 2));
    List<String> values = cells.splitToList(lines.getLast());
    return new Sample(
        Double.parseDouble(values.get(names.indexOf("rps"))),
        Double.parseDouble(values.get(names.indexOf("p99_latency_ms"))),
        0);
  }
}
