package org.tallyring.proto.window;

import com.google.protobuf.Timestamp;
import io.grpc.Status.Code;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.Align;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.Comparison;
import org.tallyring.topology.window.Earlier;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.Moment;
import org.tallyring.topology.window.NotKeptException;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.SeriesPeriod;
import org.tallyring.topology.window.TimeSelection;
import org.tallyring.topology.window.WindowLevel;

/**
 * Converts the API's windows, spans and periods to and from the topology module, which resolves
 * them. Its exceptions become API errors.
 */
public final class Selections {

  private static final Map<Duration, Window> NAMED_STEPS =
      Map.of(
          Duration.ofMinutes(1),
          Window.WINDOW_MINUTE,
          Duration.ofHours(1),
          Window.WINDOW_HOUR,
          Duration.ofDays(1),
          Window.WINDOW_DAY);

  private static final int LAST_MILLISECOND_NANOS = 999_000_000;

  private Selections() {}

  /**
   * Converts a selector.
   *
   * @throws io.grpc.StatusRuntimeException BAD_WINDOW
   */
  public static TimeSelection of(WindowSelector selector) {
    return translated(() -> {
      TimeSelection selection =
          isDateRange(selector)
              ? dateRange(selector)
              : selector.hasLast() ? span(selector) : window(selector);
      return switch (selector.getAlign()) {
        case ALIGN_UNSPECIFIED -> selection;
        case ALIGN_AROUND -> selection.around();
        case UNRECOGNIZED ->
            throw new IllegalArgumentException(
                "align: " + selector.getAlignValue() + " (expected: around, or none)");
      };
    });
  }

  /**
   * Time pickers end a day at 23:59:59.999, and Java's {@code LocalTime.MAX} has more digits. That
   * is no boundary of buckets, unless they are milliseconds, so it can only mean the next one.
   */
  public static WindowSelector withExclusiveEnd(WindowSelector selector, BucketWidth width) {
    Timestamp end = selector.getEndTime();
    return end.getNanos() >= LAST_MILLISECOND_NANOS + (width.millis() > 1 ? 0 : 1)
            && end.getNanos() < TimeUnit.SECONDS.toNanos(1)
            && selector.getAlign() == Align.ALIGN_UNSPECIFIED
        ? selector.toBuilder()
            .setEndTime(Timestamp.newBuilder().setSeconds(end.getSeconds() + 1))
            .build()
        : selector;
  }

  /** Whether a selector has a start or an end. */
  public static boolean isDateRange(WindowSelector selector) {
    return selector.hasStartTime() || selector.hasEndTime();
  }

  private static TimeSelection dateRange(WindowSelector selector) {
    if (selector.hasLast()
        || selector.getWindow() != Window.WINDOW_UNSPECIFIED
        || selector.getAtCase() != WindowSelector.AtCase.AT_NOT_SET) {
      throw new IllegalArgumentException(
          "start: a date range cannot be used with window, last or at");
    }
    if (!selector.hasStartTime()) {
      throw new IllegalArgumentException("start: none (expected: a time, since an end is given)");
    }
    return TimeSelection.between(
        moment(selector.getStartTime(), selector.getLocalStart()),
        selector.hasEndTime() ? moment(selector.getEndTime(), selector.getLocalEnd()) : null);
  }

  private static TimeSelection window(WindowSelector selector) {
    if (selector.equals(WindowSelector.getDefaultInstance())) {
      return TimeSelection.window(WindowLevel.ALL, Moment.SEALED);
    }
    Moment moment = moment(selector, Moment.SEALED);
    return Windows.period(selector.getWindow())
        .map(period -> TimeSelection.window(period, moment))
        .orElseGet(() ->
            TimeSelection.window(
                level(
                    "window", selector.getWindow(), "hour, day, week, month, quarter, year or all"),
                moment));
  }

  private static TimeSelection span(WindowSelector selector) {
    if (selector.getWindow() != Window.WINDOW_UNSPECIFIED) {
      throw new IllegalArgumentException(
          "window: " + selector.getWindow() + " cannot be used with last");
    }
    return TimeSelection.span(
        ProtoTimes.duration(selector.getLast()), moment(selector, Moment.CURRENT));
  }

  private static Moment moment(WindowSelector selector, Moment otherwise) {
    return switch (selector.getAtCase()) {
      case CURRENT -> requireTrue("window.current", selector.getCurrent(), Moment.CURRENT);
      case SEALED -> requireTrue("window.sealed", selector.getSealed(), Moment.SEALED);
      case TIME -> moment(selector.getTime(), selector.getLocal());
      case AT_NOT_SET -> otherwise;
    };
  }

  private static Moment moment(Timestamp time, boolean isLocal) {
    long millis = ProtoTimes.millis(time);
    return isLocal ? Moment.shown(millis) : Moment.at(millis);
  }

  private static Moment requireTrue(String field, boolean value, Moment moment) {
    if (!value) {
      throw new IllegalArgumentException(field + ": false (expected: true, or another selector)");
    }
    return moment;
  }

  private static WindowLevel level(String field, Window window, String rule) {
    return Windows.level(window)
        .orElseThrow(() ->
            new IllegalArgumentException(field + ": " + window + " (expected: " + rule + ")"));
  }

  /**
   * Resolves a selection to buckets at the current time.
   *
   * @param width the metric's base resolution
   * @throws io.grpc.StatusRuntimeException BAD_WINDOW or WINDOW_NOT_RETAINED
   */
  public static Resolved resolve(
      TimeSelection selection,
      long nowMillis,
      long latenessMillis,
      BucketWidth width,
      KeptBuckets kept) {
    return translated(() -> selection.resolve(nowMillis, latenessMillis, width, kept));
  }

  /**
   * Resolves a selection and, if it is retained, the period before it.
   *
   * @param width the metric's base resolution
   * @throws io.grpc.StatusRuntimeException BAD_WINDOW or WINDOW_NOT_RETAINED
   */
  public static Comparison compare(
      TimeSelection selection,
      long nowMillis,
      long latenessMillis,
      BucketWidth width,
      KeptBuckets kept) {
    return translated(() -> selection.compare(nowMillis, latenessMillis, width, kept));
  }

  /**
   * Resolves a selection and, if it is retained, the earlier period to compare it with.
   *
   * @param width the metric's base resolution
   * @throws io.grpc.StatusRuntimeException BAD_WINDOW or WINDOW_NOT_RETAINED
   */
  public static Comparison compare(
      TimeSelection selection,
      CompareWith with,
      long nowMillis,
      long latenessMillis,
      BucketWidth width,
      KeptBuckets kept) {
    return translated(
        () -> selection.compare(earlier(with), nowMillis, latenessMillis, width, kept));
  }

  /**
   * Returns the earlier buckets with which a series is compared.
   *
   * @throws io.grpc.StatusRuntimeException BAD_WINDOW
   */
  public static Interval earlier(CompareWith with, Interval period) {
    return translated(() -> earlier(with).of(period));
  }

  /**
   * Returns, for each bucket of a series, the index of its earlier counterpart; -1 for none.
   *
   * @param before the result of {@link #earlier(CompareWith, Interval)}
   */
  public static int[] places(CompareWith with, Interval period, Interval before) {
    return earlier(with).places(period, before);
  }

  /**
   * Converts a comparison.
   *
   * @throws IllegalArgumentException if it is unset or unknown
   */
  public static Earlier earlier(CompareWith with) {
    return switch (with) {
      case COMPARE_WITH_WEEK -> Earlier.WEEK;
      case COMPARE_WITH_PERIOD -> Earlier.PERIOD;
      case COMPARE_WITH_YEAR -> Earlier.YEAR;
      case COMPARE_WITH_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException(
              "compare: " + with + " (expected: week, period or year)");
    };
  }

  /**
   * Returns the buckets of a series.
   *
   * @param width the metric's base resolution
   * @throws io.grpc.StatusRuntimeException BAD_WINDOW
   */
  public static Interval period(GetSeriesRequest request, BucketWidth width, long nowMillis) {
    return translated(() -> {
      if (!request.hasStartTime() && !request.hasLast()) {
        throw new IllegalArgumentException("start_time: none (expected: a time)");
      }
      boolean isBaseResolution = request.getStep() == Window.WINDOW_BUCKET;
      WindowLevel step = step(request.getStep(), width);
      Calendar calendar = width.calendar();
      BucketWidth buckets = isBaseResolution ? width : BucketWidth.MINUTE.in(calendar);
      long end =
          request.hasEndTime()
              ? time(request.getEndTime(), request.getLocalEnd(), calendar)
              : nowMillis;
      long start =
          request.hasLast()
              ? SeriesPeriod.start(step, buckets, ProtoTimes.duration(request.getLast()), end)
              : time(request.getStartTime(), request.getLocalStart(), calendar);
      return SeriesPeriod.of(step, buckets, start, end);
    });
  }

  /**
   * Returns the level of a step that is a single bucket.
   *
   * @throws IllegalArgumentException if the step is not one, or the base resolution does not divide
   *     it
   */
  public static WindowLevel step(Window step, BucketWidth width) {
    if (step == Window.WINDOW_MINUTE && !width.divides(BucketWidth.MINUTE)) {
      throw new IllegalArgumentException(
          "step: minute (expected: bucket, hour, day or month; the metric's buckets are "
              + width
              + ")");
    }
    if (step == Window.WINDOW_ALL) {
      throw new IllegalArgumentException(
          "step: all (expected: bucket, minute, hour, day or month)");
    }
    return step == Window.WINDOW_BUCKET
        ? WindowLevel.MINUTE
        : level("step", step, "bucket, minute, hour, day or month");
  }

  /**
   * Sets the step of a query to a length. A minute, an hour and a day are the steps of those names.
   */
  public static QueryRequest.Builder withStep(QueryRequest.Builder request, Duration length) {
    Window named = NAMED_STEPS.get(length);
    return named == null
        ? request.setStep(Window.WINDOW_BUCKET).setStepLength(ProtoTimes.duration(length))
        : request.setStep(named).clearStepLength();
  }

  /** Converts a timestamp to epoch milliseconds; a local one is read in the calendar's zone. */
  public static long time(Timestamp time, boolean isLocal, Calendar calendar) {
    long millis = ProtoTimes.millis(time);
    return isLocal ? calendar.firstAt(millis) : millis;
  }

  /**
   * Returns the retained part of a series.
   *
   * @throws io.grpc.StatusRuntimeException WINDOW_NOT_RETAINED if all of it has expired
   */
  public static Interval kept(Interval period, KeptBuckets kept) {
    return translated(() -> SeriesPeriod.kept(period, kept));
  }

  /** Starts the response metadata for a resolved selection. */
  public static AnswerLabel.Builder label(Resolved resolved) {
    AnswerLabel.Builder label =
        label(resolved.interval(), resolved.isSpan())
            .setWider(resolved.isWider())
            .setExact(resolved.isExact())
            .setFinal(resolved.isFinal());
    CalendarPeriod period = resolved.period();
    return period == null ? label : label.setWindow(Windows.window(period));
  }

  /** Starts the response metadata for the interval of a window, series or span. */
  public static AnswerLabel.Builder label(Interval interval, boolean isSpan) {
    AnswerLabel.Builder label = AnswerLabel.newBuilder().setExact(true);
    Window bucket = Intervals.bucket(interval);
    if (isSpan) {
      label.setBucket(bucket);
    } else {
      label.setWindow(bucket);
    }
    if (bucket == Window.WINDOW_BUCKET) {
      label.setBucketLength(ProtoTimes.duration(Duration.ofMillis(interval.width().millis())));
    }
    Calendar calendar = interval.width().calendar();
    if (!calendar.zone().isEmpty()) {
      label.setTimeZone(
          interval.level() == WindowLevel.ALL
              ? TimeZone.newBuilder().setName(calendar.zone()).build()
              : Calendars.toProto(calendar.between(interval.startMillis(), interval.endMillis())));
    }
    if (interval.level() != WindowLevel.ALL) {
      label
          .setStartTime(ProtoTimes.timestamp(interval.startMillis()))
          .setEndTime(ProtoTimes.timestamp(interval.endMillis()));
    }
    return label;
  }

  /** Runs a computation of topology, and turns its rejections into errors of the API. */
  public static <T> T translated(Supplier<T> computation) {
    try {
      return computation.get();
    } catch (NotKeptException expired) {
      throw Errors.of(
          Code.NOT_FOUND,
          ErrorReason.ERROR_REASON_WINDOW_NOT_RETAINED,
          String.valueOf(expired.getMessage()),
          Map.of("keptFromMillis", Long.toString(expired.keptFromMillis())));
    } catch (IllegalArgumentException invalid) {
      String message = String.valueOf(invalid.getMessage());
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          message.substring(0, Math.max(0, message.indexOf(':'))),
          message);
    }
  }
}
