package org.tallyring.benchmarks.aging;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.grpc.Channel;
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;

/** The rankings of a tenant that are timed and compared with {@link TenantEvents}. */
enum TenantRanking {
  ALL_TIME,
  RANDOM_HOUR,
  RANDOM_DAY,
  LAST_7_DAYS,
  LAST_7_DAYS_OF_A_COUNTRY;

  // A day less than the default retention.
  private static final int HOURS_WITH_HOURS = 39 * 24;
  private static final int HOURS_WITH_DAYS = 399 * 24;

  /** A selector, and the hours {@code [from, to)} that it covers. */
  private record Period(WindowSelector.Builder selector, int from, int to) {}

  /**
   * Queries a tenant that has the hours {@code [first, end)}.
   *
   * @return the latency in milliseconds
   * @throws IOException if a key, a count or the total differs from the generator's
   */
  double check(Channel server, int tenant, int first, int end, int k, Random random)
      throws IOException {
    boolean filtered = this == LAST_7_DAYS_OF_A_COUNTRY;
    int metric =
        filtered ? TenantEvents.LABELLED_METRIC : random.nextInt(TenantEvents.METRICS.size());
    int country = random.nextInt(TenantEvents.COUNTRIES.size());
    Period period = period(first, end, random);
    GetTopKRequest.Builder request =
        GetTopKRequest.newBuilder()
            .setNamespace(TenantEvents.name(tenant))
            .setMetric(TenantEvents.METRICS.get(metric))
            .setWindow(period.selector)
            .setK(k)
            .setRequireComplete(true);
    if (filtered) {
      request.putLabels(TenantEvents.LABEL, TenantEvents.COUNTRIES.get(country));
    }
    long started = System.nanoTime();
    GetTopKResponse response =
        TopKServiceGrpc.newBlockingStub(server)
            .withDeadlineAfter(1, TimeUnit.MINUTES)
            .getTopK(request.build());
    double millis = (System.nanoTime() - started) / 1e6;

    long[] counts = new long[TenantEvents.KEYS.size()];
    TenantEvents.generate(
        tenant,
        Math.max(first, period.from),
        Math.min(end, period.to),
        (itsMetric, key, itsCountry, timeMillis) ->
            counts[key] += itsMetric == metric && (!filtered || itsCountry == country) ? 1 : 0);
    String expected = top(counts, k) + " of " + Arrays.stream(counts).sum();
    String actual =
        response.getItemsList().stream().map(item -> row(item.getKey(), item.getCount())).toList()
            + " of "
            + response.getTotalCount();
    if (!actual.equals(expected)) {
      throw new IOException(request + "returned " + actual + " (expected: " + expected + ")");
    }
    return millis;
  }

  private Period period(int first, int end, Random random) {
    return switch (this) {
      case ALL_TIME ->
          new Period(WindowSelector.newBuilder().setWindow(Window.WINDOW_ALL), first, end);
      case RANDOM_HOUR -> {
        int hour = random.nextInt(Math.max(first, end - HOURS_WITH_HOURS), end);
        yield new Period(at(hour).setWindow(Window.WINDOW_HOUR), hour, hour + 1);
      }
      case RANDOM_DAY -> {
        int hour = random.nextInt(Math.max(first, end - HOURS_WITH_DAYS), end) / 24 * 24;
        yield new Period(at(hour).setWindow(Window.WINDOW_DAY), hour, hour + 24);
      }
      case LAST_7_DAYS, LAST_7_DAYS_OF_A_COUNTRY -> {
        WindowSelector.Builder span = at(end);
        span.getLastBuilder().setSeconds(TimeUnit.DAYS.toSeconds(7));
        yield new Period(span, end - 7 * 24, end);
      }
    };
  }

  private static WindowSelector.Builder at(int hour) {
    return WindowSelector.newBuilder()
        .setTime(Timestamp.newBuilder().setSeconds(TimeUnit.HOURS.toSeconds(hour)));
  }

  private static List<String> top(long[] counts, int k) {
    return IntStream.range(0, counts.length)
        .filter(key -> counts[key] > 0)
        .boxed()
        .sorted(Comparator.comparingLong(key -> -counts[key]))
        .limit(k)
        .map(key -> row(TenantEvents.KEYS.get(key), counts[key]))
        .toList();
  }

  private static String row(ByteString key, long count) {
    return key.toStringUtf8() + "=" + count;
  }
}
