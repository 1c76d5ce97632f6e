package org.tallyring.client;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.BaseUnits;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToDoubleFunction;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Exposes a client's metrics through Micrometer:
 *
 * <pre>{@code
 * new TallyringMetrics(client).bindTo(registry);
 * }</pre>
 *
 * <p>Requires {@code io.micrometer:micrometer-core}, which the client does not pull in. This is a
 * {@link MeterBinder} and not a builder option, so that the client works without Micrometer and
 * frameworks can bind it automatically.
 *
 * <p>All meters have the prefix {@code tallyring.client.} and the tag {@code namespace}. Counters
 * include everything since the client was created, regardless of when they are bound.
 */
public final class TallyringMetrics implements MeterBinder {

  private static final String PREFIX = "tallyring.client.";
  private static final String REASON_PREFIX = "ERROR_REASON_";

  private final TallyringClient client;
  private final Tags tags;

  /** Creates the meters of a client. */
  public TallyringMetrics(TallyringClient client) {
    this(client, List.of());
  }

  /**
   * Creates the meters of a client.
   *
   * @param tags additional tags for all meters, for example to distinguish several clients of one
   *     namespace
   */
  public TallyringMetrics(TallyringClient client, Iterable<Tag> tags) {
    this.client = client;
    this.tags = Tags.of("namespace", client.runtime().reader().namespace()).and(tags);
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    bindIncrements(registry);
    bindTraffic(registry);
    bindReads(registry);
  }

  private void bindIncrements(MeterRegistry registry) {
    count(
        registry,
        "recorded.increments",
        "Increments accepted by the client",
        each -> each.runtime().recorder().recorded());
    count(
        registry,
        "applied.increments",
        "Increments acknowledged as applied",
        each -> each.totals().applied());
    count(
        registry,
        "duplicate.increments",
        "Increments acknowledged as duplicates",
        each -> each.totals().duplicate());
    count(
        registry,
        "in.doubt.increments",
        "Increments without a definite outcome; each counts once or not at all",
        each -> each.totals().inDoubt());
    count(registry, "failed.open", "Quota calls allowed undecided", TallyringClient::failedOpen);
    count(registry, "failed.closed", "Quota calls denied undecided", TallyringClient::failedClosed);
    client
        .runtime()
        .recorder()
        .onNewReason((reason, count) ->
            FunctionCounter.builder(PREFIX + "refused.increments", count, LongAdder::sum)
                .description("Increments that were definitely not recorded")
                .tags(tags.and("reason", name(reason)))
                .register(registry));
    gauge(
        registry,
        "waiting.increments",
        "Increments accepted but not yet acknowledged",
        each -> each.runtime().recorder().waiting());
  }

  private void bindTraffic(MeterRegistry registry) {
    Gauge.builder(PREFIX + "in.flight", client, TallyringClient::bytesInFlight)
        .description("Size of the unacknowledged increments, limited by maxBytesInFlight")
        .baseUnit(BaseUnits.BYTES)
        .tags(tags)
        .register(registry);
    gauge(
        registry,
        "streams",
        "Open record streams to shards",
        each -> each.runtime().recorder().streams());
    count(
        registry,
        "repeated.batches",
        "Batches retried after a lost connection or during a range move",
        each -> each.runtime().recorder().repeatedBatches());
    Timer durations =
        Timer.builder(PREFIX + "record.duration")
            .description(
                "Write latency of each batch, from its first increment to its acknowledgement")
            .tags(tags)
            .register(registry);
    client.runtime().recorder().onDuration(nanos -> durations.record(nanos, TimeUnit.NANOSECONDS));
  }

  private void bindReads(MeterRegistry registry) {
    client
        .runtime()
        .reader()
        .onEnd((call, succeeded, nanos) ->
            Timer.builder(PREFIX + "read.duration")
                .description("Read latency, including retries")
                .tags(tags.and("call", call, "outcome", succeeded ? "answered" : "failed"))
                .register(registry)
                .record(nanos, TimeUnit.NANOSECONDS));
  }

  private void count(
      MeterRegistry registry,
      String name,
      String description,
      ToDoubleFunction<TallyringClient> value) {
    FunctionCounter.builder(PREFIX + name, client, value)
        .description(description)
        .tags(tags)
        .register(registry);
  }

  private void gauge(
      MeterRegistry registry,
      String name,
      String description,
      ToDoubleFunction<TallyringClient> value) {
    Gauge.builder(PREFIX + name, client, value)
        .description(description)
        .tags(tags)
        .register(registry);
  }

  /** The reason's name as in the servers' metrics and the documentation. */
  private static String name(ErrorReason reason) {
    return reason.name().replace(REASON_PREFIX, "");
  }
}
