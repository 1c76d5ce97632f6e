package org.tallyring.client;

import java.time.Instant;
import java.util.List;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.GetSeriesResponse;

/**
 * The counts of a key in consecutive buckets.
 *
 * @param label the response metadata; its start is later than requested if older buckets have
 *     expired
 * @param points one point per bucket, in time order. Empty buckets are included, unless the metric
 *     keeps values
 */
public record Series(Label label, List<Point> points) {

  /** Copies the list. */
  public Series {
    points = List.copyOf(points);
  }

  /**
   * One bucket.
   *
   * @param start the bucket's start
   * @param count the key's count in the bucket
   */
  public record Point(Instant start, long count) {}

  static Series of(GetSeriesResponse response) {
    return new Series(
        Label.of(response.getLabel()),
        response.getPointsList().stream()
            .filter(point -> !point.getAbsent())
            .map(point ->
                new Point(
                    Instant.ofEpochMilli(ProtoTimes.millis(point.getStartTime())),
                    point.getCount()))
            .toList());
  }
}
