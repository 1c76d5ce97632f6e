package org.tallyring.query.plan;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.Baseline;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Selections;
import org.tallyring.topology.window.Resolved;

/**
 * A query's scan of one period.
 *
 * @param label the part of the response metadata that describes the time
 * @param endMillis the end of the last bucket that is read
 * @param starts the start of each step of a series or cohort; the first may be clipped
 * @param earlier the scan of the compared period; null without one, and if it has expired
 */
public record TimedScan(
    ScanPlan scan,
    AnswerLabel label,
    Resolved.State state,
    long endMillis,
    List<Long> starts,
    @Nullable TimedScan earlier,
    @Nullable Baseline baseline,
    List<String> notes) {

  static TimedScan of(ScanPlan.Builder scan, Resolved time) {
    return new TimedScan(
        scan.build(),
        Selections.label(time).build(),
        time.state(),
        time.interval().endMillis(),
        List.of(),
        null,
        null,
        List.of());
  }

  /** The same as a series. */
  TimedScan withSteps(QueryRequest request, Window step, List<Long> stepStarts) {
    AnswerLabel.Builder series =
        label.toBuilder()
            .clearBucket()
            .setWindow(step == Window.WINDOW_BUCKET ? label.getBucket() : step);
    if (step != Window.WINDOW_BUCKET) {
      series.clearBucketLength();
    } else if (request.hasStepLength()) {
      series.setWindow(Window.WINDOW_BUCKET).setBucketLength(request.getStepLength());
    }
    return new TimedScan(
        scan, series.build(), state, endMillis, List.copyOf(stepStarts), earlier, baseline, notes);
  }

  /** The same time with another plan, whose last bucket may end later. */
  public TimedScan withScan(ScanPlan other, long otherEndMillis) {
    return new TimedScan(other, label, state, otherEndMillis, starts, earlier, baseline, notes);
  }

  TimedScan comparedWith(@Nullable TimedScan other) {
    return new TimedScan(scan, label, state, endMillis, starts, other, baseline, notes);
  }

  TimedScan withBaseline(Baseline of) {
    return new TimedScan(scan, label, state, endMillis, starts, earlier, of, notes);
  }

  TimedScan withNote(boolean applies, String note) {
    return applies
        ? new TimedScan(
            scan,
            label,
            state,
            endMillis,
            starts,
            earlier,
            baseline,
            Stream.concat(notes.stream(), Stream.of(note)).toList())
        : this;
  }
}
