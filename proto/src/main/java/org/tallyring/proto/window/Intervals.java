package org.tallyring.proto.window;

import java.util.ArrayList;
import java.util.List;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.KeptFrom;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Window;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowLevel;

/** Converts intervals and retention cutoffs to and from the messages of shards and aggregators. */
public final class Intervals {

  private Intervals() {}

  /** Converts an interval to a message. */
  public static org.tallyring.proto.internal.v1.Interval toProto(Interval interval) {
    org.tallyring.proto.internal.v1.Interval.Builder message =
        org.tallyring.proto.internal.v1.Interval.newBuilder()
            .setBucket(bucket(interval))
            .setStartMillis(interval.startMillis())
            .setEndMillis(interval.level() == WindowLevel.ALL ? 0 : interval.endMillis());
    if (message.getBucket() == Window.WINDOW_BUCKET) {
      message.setBucketMillis(interval.width().millis());
    }
    return message.build();
  }

  /**
   * Converts a message to an interval.
   *
   * @param calendar the namespace's calendar
   * @throws io.grpc.StatusRuntimeException BAD_WINDOW if the interval is invalid
   */
  public static Interval fromProto(
      org.tallyring.proto.internal.v1.Interval message, Calendar calendar) {
    try {
      if (message.getBucket() == Window.WINDOW_BUCKET) {
        return new Interval(
            WindowLevel.MINUTE,
            new BucketWidth(message.getBucketMillis(), calendar),
            message.getStartMillis(),
            message.getEndMillis());
      }
      WindowLevel level =
          Windows.level(message.getBucket())
              .orElseThrow(() ->
                  new IllegalArgumentException(
                      "interval.bucket: " + message.getBucket() + " (expected: a kind of bucket)"));
      return new Interval(
          level,
          BucketWidth.MINUTE.in(calendar),
          message.getStartMillis(),
          level == WindowLevel.ALL ? Long.MAX_VALUE : message.getEndMillis());
    } catch (IllegalArgumentException invalid) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_WINDOW, "interval", String.valueOf(invalid.getMessage()));
    }
  }

  /** Returns the API's enum value for an interval's buckets. */
  static Window bucket(Interval interval) {
    return interval.width().isMinute() ? Windows.window(interval.level()) : Window.WINDOW_BUCKET;
  }

  /** Returns an entry for each level at which the range has a retention cutoff. */
  public static List<KeptFrom> toProto(int rangeId, KeptBuckets kept) {
    List<KeptFrom> entries = new ArrayList<>();
    for (WindowLevel level : WindowLevel.values()) {
      if (kept.from(level) > Long.MIN_VALUE) {
        entries.add(
            KeptFrom.newBuilder()
                .setRangeId(rangeId)
                .setBucket(Windows.window(level))
                .setKeptFromMillis(kept.from(level))
                .build());
      }
    }
    return entries;
  }

  /** Returns the buckets that all of the entries' ranges retain. */
  public static KeptBuckets fromProto(List<KeptFrom> entries) {
    KeptBuckets kept = KeptBuckets.EVERYTHING;
    for (KeptFrom entry : entries) {
      kept = kept.butOf(Windows.level(entry.getBucket()).orElseThrow(), entry.getKeptFromMillis());
    }
    return kept;
  }
}
