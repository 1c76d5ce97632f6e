package org.tallyring.benchmarks.figures;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.tallyring.benchmarks.figures.Figure.Comparison;
import org.tallyring.benchmarks.process.Endpoint;

final class ReportTest {

  private static final Figure WRITES =
      new Figure(
          "Writes",
          Figure.PER_SECOND,
          new Comparison(List.of(9e6, 1e6, 1_234_567.0), List.of(12_345.67)),
          new Comparison(List.of(100.0, 300.0), List.of(2_000.0)));
  private static final Figure READS =
      new Figure(
          "Reads",
          "ms",
          new Comparison(List.of(0.654), List.of()),
          new Comparison(List.of(12.3), List.of()));

  @Test
  void theTableHasMediansRatiosAndTheLargestSpread() {
    assertThat(new Report("Setup.", List.of(WRITES, READS)).markdown().lines().skip(2))
        .containsExactly(
            "| Writes | 200/s | 2,000/s | 0.1 | 1,200,000/s | 12,000/s | 100 |",
            "| Reads | 12 ms |  |  | 0.65 ms |  |  |",
            "",
            "Setup. The runs of one throughput figure differ by a factor of up to 9.0.");
  }

  @Test
  void jsonHasEveryRunAndNullForUnmeasuredSystems() {
    assertThat(new Report("Setup.", List.of(READS)).json())
        .isEqualToIgnoringWhitespace(
            """
            {"setup": "Setup.", "figures": [{"title": "Reads", "unit": "ms",
              "standalone": {"median": 0.654, "runs": [0.654]}, "redis": null,
              "nodes": {"median": 12.3, "runs": [12.3]}, "replicated_redis": null}]}
            """);
  }

  @Test
  void barsGrowFromParityByTheLogarithmOfTheRatio() {
    assertThat(RatioChart.svg(List.of(WRITES, READS)))
        .contains("<rect x='530' y='93' width='180'", "<rect x='440' y='76' width='90'")
        .doesNotContain("Reads");
  }

  @Test
  void rejectedRestRequestsAreNotThroughput() {
    String wrk =
        """
          400 requests in 4.00s, 1.20MB read
          Socket errors: connect 0, read 2, write 0, timeout 1
          Non-2xx or 3xx responses: 100
        Requests/sec:    100.00
        """;
    assertThat(new RestLoad(new Endpoint("127.0.0.1:7070", Optional.empty()), 50, 10).parse(wrk))
        .isEqualTo(new Sample(750, null, null, null, 103));
  }
}
