package org.tallyring.client;

import com.google.protobuf.Timestamp;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.WindowLevel;

/**
 * How good an answer is.
 *
 * @param level the kind of window answered; for a span the kind of bucket it was put together of,
 *     for a series its step. {@link WindowLevel#MINUTE} for the metric's finest buckets
 * @param bucketLength how long the metric's finest buckets are where the answer is put together of
 *     them and they are no minutes; else null
 * @param isSpan whether it is a sliding span, not a window or a series. A week is a span of days,
 *     and a quarter or year a span of months
 * @param start its start, inclusive; null for all time
 * @param end its end, exclusive; null for all time
 * @param asOf everything acknowledged before this moment is in the answer, for the ranges included
 * @param isFinal whether the window has ended and its lateness is over
 * @param revision how many batches corrected the window after that
 * @param exact whether the counts are exact
 * @param maxError the largest possible difference to the true counts; 0 when exact
 * @param standardError the relative standard error of large counts; 0 unless the metric counts
 *     approximately
 * @param since counts of earlier event times are missing, after a change of the metric's strategy;
 *     null when none are
 * @param rangesTotal how many ranges the answer should rest on
 * @param rangesIncluded how many it does rest on
 * @param isWider whether it is a span that is longer than the one asked for, which lies in it; only
 *     after {@link WindowSelection#around}
 * @param timeZone the name of the time zone whose clock cuts the namespace's windows; null for UTC
 * @param scale the metric's digits after the decimal point; its counts and {@code maxError} are in
 *     minor units, which {@link #decimal} converts
 */
public record Label(
    WindowLevel level,
    @Nullable Duration bucketLength,
    boolean isSpan,
    @Nullable Instant start,
    @Nullable Instant end,
    Instant asOf,
    boolean isFinal,
    long revision,
    boolean exact,
    long maxError,
    double standardError,
    @Nullable Instant since,
    int rangesTotal,
    int rangesIncluded,
    boolean isWider,
    @Nullable String timeZone,
    int scale) {

  /** The metadata of a result of a metric without a scale. */
  public Label(
      WindowLevel level,
      @Nullable Duration bucketLength,
      boolean isSpan,
      @Nullable Instant start,
      @Nullable Instant end,
      Instant asOf,
      boolean isFinal,
      long revision,
      boolean exact,
      long maxError,
      double standardError,
      @Nullable Instant since,
      int rangesTotal,
      int rangesIncluded,
      boolean isWider,
      @Nullable String timeZone) {
    this(
        level,
        bucketLength,
        isSpan,
        start,
        end,
        asOf,
        isFinal,
        revision,
        exact,
        maxError,
        standardError,
        since,
        rangesTotal,
        rangesIncluded,
        isWider,
        timeZone,
        0);
  }

  /** The label of an answer about a namespace without a time zone. */
  public Label(
      WindowLevel level,
      @Nullable Duration bucketLength,
      boolean isSpan,
      @Nullable Instant start,
      @Nullable Instant end,
      Instant asOf,
      boolean isFinal,
      long revision,
      boolean exact,
      long maxError,
      double standardError,
      @Nullable Instant since,
      int rangesTotal,
      int rangesIncluded,
      boolean isWider) {
    this(
        level,
        bucketLength,
        isSpan,
        start,
        end,
        asOf,
        isFinal,
        revision,
        exact,
        maxError,
        standardError,
        since,
        rangesTotal,
        rangesIncluded,
        isWider,
        null);
  }

  /** The label of an answer to exactly what was asked for. */
  public Label(
      WindowLevel level,
      @Nullable Duration bucketLength,
      boolean isSpan,
      @Nullable Instant start,
      @Nullable Instant end,
      Instant asOf,
      boolean isFinal,
      long revision,
      boolean exact,
      long maxError,
      double standardError,
      @Nullable Instant since,
      int rangesTotal,
      int rangesIncluded) {
    this(
        level,
        bucketLength,
        isSpan,
        start,
        end,
        asOf,
        isFinal,
        revision,
        exact,
        maxError,
        standardError,
        since,
        rangesTotal,
        rangesIncluded,
        false);
  }

  /** Whether no range is missing. */
  public boolean isComplete() {
    return rangesIncluded == rangesTotal;
  }

  /** A count of the metric as a decimal number: with a scale of 2, 3998 becomes 39.98. */
  public BigDecimal decimal(long count) {
    return BigDecimal.valueOf(count, scale);
  }

  static Label of(AnswerLabel label) {
    boolean isSpan = label.getBucket() != Window.WINDOW_UNSPECIFIED;
    Window answered = isSpan ? label.getBucket() : label.getWindow();
    boolean isOwnBucket = answered == Window.WINDOW_BUCKET;
    // WindowLevel is released, and has no weeks, quarters or years.
    Optional<WindowLevel> ofPeriod = Windows.period(answered).map(CalendarPeriod::level);
    return new Label(
        isOwnBucket
            ? WindowLevel.MINUTE
            : Windows.level(answered).or(() -> ofPeriod).orElse(WindowLevel.ALL),
        isOwnBucket ? ProtoTimes.duration(label.getBucketLength()) : null,
        isSpan || ofPeriod.isPresent(),
        label.hasStartTime() ? instant(label.getStartTime()) : null,
        label.hasEndTime() ? instant(label.getEndTime()) : null,
        instant(label.getAsOfTime()),
        label.getFinal(),
        label.getRevision(),
        label.getExact(),
        label.getMaxError(),
        label.getStandardError(),
        label.hasSinceTime() ? instant(label.getSinceTime()) : null,
        label.getRangesTotal(),
        label.getRangesIncluded(),
        label.getWider(),
        label.hasTimeZone() ? label.getTimeZone().getName() : null,
        label.getScale());
  }

  static Instant instant(Timestamp timestamp) {
    return Instant.ofEpochSecond(timestamp.getSeconds(), timestamp.getNanos());
  }
}
