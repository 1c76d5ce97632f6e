package org.tallyring.query.scan;

import java.util.List;
import java.util.stream.Stream;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.window.Intervals;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;

/** The time of a group: a sum and difference of intervals. */
record BucketSet(List<Interval> added, List<Interval> subtracted) {

  static BucketSet of(Period period, Calendar calendar) {
    return new BucketSet(
        period.getAddedList().stream().map(each -> Intervals.fromProto(each, calendar)).toList(),
        period.getSubtractedList().stream()
            .map(each -> Intervals.fromProto(each, calendar))
            .toList());
  }

  Stream<Interval> intervals() {
    return Stream.concat(added.stream(), subtracted.stream());
  }
}
