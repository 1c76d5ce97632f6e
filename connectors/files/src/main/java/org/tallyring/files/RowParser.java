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
 * Makes increments of the text that a {@link RowReader} found in one file: checks keys, reads
 * times, deltas and event ids, maps metric names. What is wrong is rejected here, where the line is
 * known, so that next to nothing is left for the cluster to refuse. Not thread-safe.
 */
final class RowParser implements RowHandler {

  private static final byte[] NOBODY = {};

  private final String file;
  private final Supplier<LineSpan> span;
  private final @Nullable TimeFormat timeFormat;
  private final String defaultMetric;
  private final MetricNames metricNames;
  private final Metrics metrics;
  private final TextNormalizer plain;
  private final Rejections rejections;
  private final Predicate<Row> consumer;
  private Map<String, String> labels = Map.of();
  private boolean stopped;
  private long leftOut;

  /**
   * Makes a parser.
   *
   * @param file its name, for messages
   * @param span locates the current line
   * @param timeFormat how times are written; null if there are none
   * @param defaultMetric the metric of rows that do not say
   * @param plain makes keys, users and names of metrics alike
   * @param consumer takes the rows; answers false when it takes no more
   */
  RowParser(
      String file,
      Supplier<LineSpan> span,
      @Nullable TimeFormat timeFormat,
      String defaultMetric,
      MetricNames metricNames,
      Metrics metrics,
      TextNormalizer plain,
      Rejections rejections,
      Predicate<Row> consumer) {
    this.file = file;
    this.span = span;
    this.timeFormat = timeFormat;
    this.defaultMetric = defaultMetric;
    this.metricNames = metricNames;
    this.metrics = metrics;
    this.plain = plain;
    this.rejections = rejections;
    this.consumer = consumer;
  }

  /** How many lines had nothing to count. */
  long leftOut() {
    return leftOut;
  }

  /** Whether the consumer takes no more. */
  boolean stopped() {
    return stopped;
  }

  @Override
  public void labels(Map<String, String> values) {
    labels = new HashMap<>();
    values.forEach((name, value) -> labels.put(name, plain.of(value)));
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
    byte[] keyBytes = plain.ofKey(key).getBytes(StandardCharsets.UTF_8);
    String violation = KeyRules.violation(keyBytes, 0, keyBytes.length);
    if (violation != null) {
      rejected(line, violation);
      return;
    }
    byte[] userBytes = user == null ? NOBODY : plain.of(user).getBytes(StandardCharsets.UTF_8);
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
      MetricNames.Found found = metricNames.find(plain.of(metric));
      metricName = found.metric();
      violation = found.violation();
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
