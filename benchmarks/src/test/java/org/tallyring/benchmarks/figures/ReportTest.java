package org.tallyring.benchmarks.figures;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ReportTest {

  @Test
  void theTableHasMediansAndTheLargestSpread() {
    Report report = new Report();
    for (Call call : Call.values()) {
      report.add(Report.Server.STANDALONE, call, new Sample(9e6, 0.654, 0));
      report.add(Report.Server.STANDALONE, call, new Sample(1e6, 0.1, 0));
      report.add(Report.Server.STANDALONE, call, new Sample(1_234_567, 30, 0));
      report.add(Report.Server.REDIS, call, new Sample(12_345.67, 12.3, 0));
      report.add(Report.Server.NODES, call, new Sample(200, 1_234, 0));
    }

    assertThat(report.markdown().lines())
        .startsWith(
            "| Call | Standalone, calls/s | Standalone, p99 | Redis, calls/s | Redis, p99 | Three nodes, calls/s | Three nodes, p99 |",
            "|---|--:|--:|--:|--:|--:|--:|",
            "| Write 1 increment | 1,200,000 | 0.65 ms | 12,000 | 12 ms | 200 | 1,200 ms |")
        .endsWith("The runs of one rate differ by a factor of up to 9.0.");
    assertThat(report.hasFailures()).isFalse();
  }

  @Test
  void readsTheOutputOfBothGenerators() {
    String csv =
        """
        "test","rps","avg_latency_ms","min_latency_ms","p50_latency_ms","p95_latency_ms","p99_latency_ms","max_latency_ms"
        "ZSCORE all sku-__rand_int__","40000.00","0.7","0.2","0.6","1.1","1.5","4.0"
        """;

    assertThat(Sample.ofRedisBenchmark(csv)).isEqualTo(new Sample(40_000, 1.5, 0));
    assertThat(Sample.ofGrpcCalls("750.5 2.25 3\n")).isEqualTo(new Sample(750.5, 2.25, 3));
  }
}
