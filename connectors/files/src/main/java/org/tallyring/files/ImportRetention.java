package org.tallyring.files;

import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.LongSummaryStatistics;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.time.QueryTimes;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Retention;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;

/**
 * Protects the history of old rows. Retention is measured back from the highest event time, so they
 * are retained until the first current increment arrives, and then expire at once. An import with
 * {@code --create} lifts the default retention of days. Every import reports what else expires. Not
 * thread-safe.
 */
final class ImportRetention {

  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
  private static final long MAX_RETENTION_MILLIS = 36_500 * DAY_MILLIS;
  private static final long DEFAULT_MILLIS =
      Namespaces.dayRetentionMillis(NamespaceDefinition.getDefaultInstance());

  private final ReplayTarget target;
  private final ServerConnection connection;
  private final long now;

  /** Whether the retention was raised for a pipe whose times were unknown. */
  private boolean provisional;

  private boolean raised;

  ImportRetention(ReplayTarget target, ServerConnection connection, Instant now) {
    this.target = target;
    this.connection = connection;
    this.now = now.toEpochMilli();
  }

  /**
   * Raises the retention of days if the import needs that. It must happen before the first row,
   * which may be the newest.
   *
   * @param existing the namespace; null if it is missing
   * @return the definition that a missing namespace starts from
   */
  NamespaceDefinition prepare(Replay replay, @Nullable NamespaceDefinition existing) {
    NamespaceDefinition.Builder template = NamespaceDefinition.newBuilder();
    long cutoff = now - DEFAULT_MILLIS;
    if (!target.create() || !replay.files().mayHaveTimes()) {
      return template.build();
    }
    if (existing == null) {
      provisional = replay.files().readsPipe();
      raised = provisional || replay.files().hasTimeBefore(cutoff);
      if (raised) {
        template.getRetentionBuilder().setDayMillis(MAX_RETENTION_MILLIS);
      }
    } else if (Namespaces.dayRetentionMillis(existing) == DEFAULT_MILLIS
        && !hasExpired(existing, Window.WINDOW_DAY, cutoff - 2 * DAY_MILLIS)
        && replay.files().hasTimeBefore(cutoff)) {
      raised = setDays(MAX_RETENTION_MILLIS);
    }
    return template.build();
  }

  /** Reports what has expired or will, given the event times of the new rows. */
  void finish(LongSummaryStatistics times) {
    long earliest = times.getMin();
    NamespaceDefinition namespace =
        raised || earliest < now - DAY_MILLIS ? target.definition(connection) : null;
    if (namespace == null) {
      return;
    }
    long days = Namespaces.dayRetentionMillis(namespace);
    long hours = Namespaces.hourRetentionMillis(namespace);
    long span = times.getMax() - earliest;
    if (raised && days == MAX_RETENTION_MILLIS) {
      boolean reverted = provisional && earliest >= now - DEFAULT_MILLIS && setDays(DEFAULT_MILLIS);
      if (reverted) {
        days = DEFAULT_MILLIS;
      } else {
        note("now retains days for " + text(days) + ", so that the imported days do not expire");
      }
    }
    if (earliest < now - days) {
      if (span > days + DAY_MILLIS || hasExpired(namespace, Window.WINDOW_DAY, earliest)) {
        note(
            "retains days for %s before its newest event, so the oldest rows, from %s, count only in months and all time. To retain their days, import them into a new namespace with --create"
                .formatted(text(days), date(earliest)));
      } else {
        warn("days", days, "--retention day=" + covering(earliest, days));
      }
    }
    // Hours that have expired already are the normal case for an import that reaches the present.
    if (earliest < now - hours
        && span <= hours
        && !hasExpired(namespace, Window.WINDOW_HOUR, earliest)) {
      String day =
          now - earliest + hours + DAY_MILLIS > days && days < MAX_RETENTION_MILLIS
              ? ",day=" + covering(earliest, days)
              : "";
      warn("hours", hours, "--retention hour=" + covering(earliest, hours) + day);
    }
    if (namespace.hasKeyTtlMillis() && earliest < now - namespace.getKeyTtlMillis()) {
      note(
          "has a key TTL of %s, so keys without an increment since %s expire with all their counts. To retain those that are left, run `tally namespace set %s --key-ttl none`"
              .formatted(
                  text(namespace.getKeyTtlMillis()),
                  date(now - namespace.getKeyTtlMillis()),
                  target.namespace()));
    }
  }

  private void warn(String level, long retention, String option) {
    note(
        "retains %s for %s, so the imported %s before %s expire with the first increment dated today. To prevent that, run `tally namespace set %s %s`"
            .formatted(
                level, text(retention), level, date(now - retention), target.namespace(), option));
  }

  private void note(String message) {
    target.notes().accept("namespace " + target.namespace() + " " + message);
  }

  /** The retention that keeps the bucket of {@code time} for another {@code retention} from now. */
  private String covering(long time, long retention) {
    return Math.min(now - time + retention + DAY_MILLIS, MAX_RETENTION_MILLIS) / DAY_MILLIS + "d";
  }

  private static String text(long millis) {
    return DurationText.format(Duration.ofMillis(millis));
  }

  private static LocalDate date(long millis) {
    return LocalDate.ofInstant(Instant.ofEpochMilli(millis), ZoneOffset.UTC);
  }

  /** Returns false if that fails, for example without the admin role. */
  private boolean setDays(long millis) {
    UpdateNamespaceRequest request =
        UpdateNamespaceRequest.newBuilder()
            .setNamespace(target.namespace())
            .setRetention(Retention.newBuilder().setDayMillis(millis))
            .build();
    try {
      connection.admin(stub -> stub.updateNamespace(request));
      return true;
    } catch (ConnectorException failure) {
      note("keeps its retention: " + failure.getMessage());
      return false;
    }
  }

  /** Whether a range has expired a window. False if that is unknown, as without the read role. */
  private boolean hasExpired(NamespaceDefinition namespace, Window level, long time) {
    String metric =
        namespace.getMetricsList().stream()
            .filter(each -> !each.hasSlidingWindow() && !each.hasHeavyHitters())
            .map(MetricDefinition::getName)
            .findFirst()
            .orElse(null);
    if (metric == null) {
      return false;
    }
    GetTopKRequest request =
        GetTopKRequest.newBuilder()
            .setNamespace(namespace.getName())
            .setMetric(metric)
            .setK(1)
            .setWindow(WindowSelector.newBuilder().setWindow(level).setTime(QueryTimes.of(time)))
            .build();
    try {
      connection.call(
          TopKServiceGrpc.newBlockingStub(connection.channel()), stub -> stub.getTopK(request));
      return false;
    } catch (ConnectorException failure) {
      return failure.getCause() instanceof StatusRuntimeException status
          && Errors.reasonOf(status) == ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED;
    }
  }
}
