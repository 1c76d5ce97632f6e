package org.tallyring.aggregator.query;

import io.grpc.Status;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.topology.window.Resolved;

/** Records query latency by window state and outcome. Thread-safe. */
public final class QueryMetrics {

  /** Upper bounds of the histogram buckets. */
  private static final Duration[] LATENCY_BUCKETS =
      Stream.of(1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 5000)
          .map(Duration::ofMillis)
          .toArray(Duration[]::new);

  private final MeterRegistry registry;
  private final Map<List<String>, Timer> timers = new ConcurrentHashMap<>();

  public QueryMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  Sample begin() {
    return new Sample(Timer.start(registry));
  }

  /** Times one query in progress. */
  final class Sample {

    private final Timer.Sample started;
    private volatile String kind = "refused";

    Sample(Timer.Sample started) {
      this.started = started;
    }

    void of(Resolved.State state) {
      kind = state.name().toLowerCase(Locale.ROOT);
    }

    void succeeded(AnswerLabel label) {
      end(label.getRangesIncluded() < label.getRangesTotal() ? "incomplete" : "ok");
    }

    void failed(Status.Code code) {
      end(code.name().toLowerCase(Locale.ROOT));
    }

    private void end(String outcome) {
      started.stop(
          timers.computeIfAbsent(
              List.of(kind, outcome),
              tags ->
                  Timer.builder("tallyring.topk.request.duration")
                      .description("Latency of queries")
                      .tag("kind", kind)
                      .tag("outcome", outcome)
                      .serviceLevelObjectives(LATENCY_BUCKETS)
                      .register(registry)));
    }
  }
}
