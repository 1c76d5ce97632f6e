package org.tallyring.files;

import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.time.TimeFormat;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.topology.name.EventIdRules;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.LabelRules;

/**
 * Converts the strings from one file's {@link RowReader} to increments: validates keys, parses
 * times, deltas and event ids, and resolves metric names. It rejects invalid rows here, where the
 * line number is known, so that the cluster rarely has to. Not thread-safe.
 */
final class RowParser implements RowHandler {

  private static final byte[] NO_USER = {};

  private final String file;
  private final Supplier<LineSpan> span;
  private final @Nullable TimeFormat timeFormat;
  private final String defaultMetric;
  private final MetricNames metricNames;
  private final Metrics metrics;
  private final TextNormalizer normalizer;
  private final Rejections rejections;
  private final Predicate<Row> consumer;
  private Map<String, String> labels = Map.of();
  private boolean stopped;
  private long leftOut;

  /**
   * Creates a parser.
   *
   * @param file the file name, for messages
   * @param span locates the current line
   * @param timeFormat null if the rows have no times
   * @param defaultMetric the metric of rows that name none
   * @param normalizer normalizes keys, users, labels and metric names
   * @param consumer receives the rows, and returns false to stop
   */
  RowParser(
      String file,
      Supplier<LineSpan> span,
      @Nullable TimeFormat timeFormat,
      String defaultMetric,
      MetricNames metricNames,
      Metrics metrics,
      TextNormalizer normalizer,
      Rejections rejections,
      Predicate<Row> consumer) {
    this.file = file;
    this.span = span;
    this.timeFormat = timeFormat;
    this.defaultMetric = defaultMetric;
    this.metricNames = metricNames;
    this.metrics = metrics;
    this.normalizer = normalizer;
    this.rejections = rejections;
    this.consumer = consumer;
  }

  /** The number of valid lines with nothing to count. */
  long leftOut() {
    return leftOut;
  }

  /** Whether the consumer has stopped accepting rows. */
  boolean stopped() {
    return stopped;
  }

  @Override
  public void labels(Map<String, String> values) {
    labels = new HashMap<>();
    values.forEach((name, value) -> labels.put(name, normalizer.of(value)));
  }

  @Override
  public void row(
      long line,
      String key,
      @Nullable String time,
      @Nullable String metric,
      @Nullable String delta,
      @Nullable String eventId,
      @Nullable String user) {
    Map<String, String> rowLabels = labels;
    labels = Map.of();
    byte[] keyBytes = normalizer.ofKey(key).getBytes(StandardCharsets.UTF_8);
    String violation = KeyRules.violation(keyBytes, 0, keyBytes.length);
    if (violation != null) {
      rejected(line, violation);
      return;
    }
    byte[] userBytes =
        user == null ? NO_USER : normalizer.of(user).getBytes(StandardCharsets.UTF_8);
    violation =
        userBytes.length == 0 ? null : KeyRules.violation("user", userBytes, 0, userBytes.length);
    if (violation != null) {
      rejected(line, violation);
      return;
    }
    Long timeMillis = null;
    if (timeFormat != null && time != null) {
      try {
        timeMillis = timeFormat.millis(time);
      } catch (DateTimeException e) {
        rejected(line, String.valueOf(e.getMessage()));
        return;
      }
    }
    String metricName = defaultMetric;
    if (metric == null) {
      violation = metrics.require(metricName);
    } else {
      MetricNames.Resolution resolution = metricNames.find(normalizer.of(metric));
      metricName = resolution.metric();
      violation = resolution.violation();
    }
    if (violation != null) {
      rejected(line, violation);
      return;
    }
    int scale = metrics.scale(metricName);
    long amount = Decimals.unit(scale);
    if (delta != null) {
      OptionalLong parsed = Quantity.parse(delta, scale);
      if (parsed.isEmpty()) {
        rejected(line, Quantity.violation(delta, scale));
        return;
      }
      amount = parsed.getAsLong();
    }
    if (amount == 0) {
      leftOut(line);
      return;
    }
    byte[] id = eventId == null ? null : EventIdRules.parse(eventId);
    if (eventId != null && id == null) {
      rejected(line, "event id: " + eventId + " (expected: " + EventIdRules.TEXT_RULE + ")");
      return;
    }
    violation = violation(rowLabels);
    if (violation != null) {
      rejected(line, violation);
      return;
    }
    stopped |=
        !consumer.test(
            new Row(
                file,
                line,
                span.get(),
                keyBytes,
                userBytes,
                metricName,
                amount,
                timeMillis,
                id,
                rowLabels));
  }

  private static @Nullable String violation(Map<String, String> labels) {
    return labels.entrySet().stream()
        .map(label -> LabelRules.violation("label " + label.getKey(), label.getValue()))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  @Override
  public void rejected(long line, String reason) {
    rejections.add(file + ":" + line, reason);
  }

  @Override
  public void leftOut(long line) {
    leftOut++;
  }
}
