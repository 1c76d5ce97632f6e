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
 * Response metadata: the time, freshness, completeness and error bound of a result. It is unrelated
 * to the labels of increments.
 *
 * @param level the kind of window; for a span, the kind of bucket that it was computed from; for a
 *     series, its step. {@link WindowLevel#MINUTE} stands for the metric's base resolution
 * @param bucketLength the base resolution, if the result uses it and it is not a minute; for a
 *     series with steps of a given length, that length; otherwise null
 * @param isSpan whether the result is a span, not a window or a series. A week is a span of days,
 *     and a quarter or year is a span of months
 * @param start the start, inclusive; null for all time
 * @param end the end, exclusive; null for all time
 * @param asOf the result includes every increment that the included ranges acknowledged before this
 *     time
 * @param isFinal whether the window has ended and its lateness has passed
 * @param revision the number of batches that corrected the window after it became final
 * @param exact whether the counts are exact
 * @param maxError an upper bound on the absolute error of a count; 0 if the counts are exact
 * @param standardError the relative standard error of large counts; 0 unless the metric is
 *     approximate
 * @param since counts with earlier event times are missing because of a strategy swap; null if none
 *     are missing
 * @param rangesTotal the number of ranges that a complete result covers
 * @param rangesIncluded the number of ranges that this result covers
 * @param isWider whether the span is wider than the requested one; with {@link
 *     WindowSelection#around}, or if it is shorter than 10 buckets and not aligned with them
 * @param timeZone the name of the namespace's time zone; null for UTC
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

  /** Whether the result covers all ranges. */
  public boolean isComplete() {
    return rangesIncluded == rangesTotal;
  }

  /** A count of the metric as a decimal number: with a scale of 2, 3998 becomes 39.98. */
  public BigDecimal decimal(long count) {
    return BigDecimal.valueOf(count, scale);
  }

  static Label of(AnswerLabel label) {
    boolean isSpan = label.getBucket() != Window.WINDOW_UNSPECIFIED;
    Window window = isSpan ? label.getBucket() : label.getWindow();
    boolean isOwnBucket = window == Window.WINDOW_BUCKET;
    // WindowLevel is released, and has no weeks, quarters or years.
    Optional<WindowLevel> ofPeriod = Windows.period(window).map(CalendarPeriod::level);
    return new Label(
        isOwnBucket
            ? WindowLevel.MINUTE
            : Windows.level(window).or(() -> ofPeriod).orElse(WindowLevel.ALL),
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
