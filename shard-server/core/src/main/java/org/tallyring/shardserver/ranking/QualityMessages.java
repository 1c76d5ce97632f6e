package org.tallyring.shardserver.ranking;

import java.util.List;
import java.util.function.Consumer;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.shardserver.engine.slot.CountQuality;

/** Converts count quality (error bounds and completeness) to protobuf messages. */
public final class QualityMessages {

  private QualityMessages() {}

  /** Sets the field, unless the counts are exact and complete. */
  public static void write(
      CountQuality quality, Consumer<org.tallyring.proto.internal.v1.CountQuality> field) {
    if (!quality.equals(CountQuality.EXACT)) {
      field.accept(quality.toProto());
    }
  }

  /**
   * Sets the response metadata to the worst quality of the ranges. Each count comes from one range,
   * so errors do not add up.
   */
  public static void label(
      AnswerLabel.Builder label, List<org.tallyring.proto.internal.v1.CountQuality> ranges) {
    long since = CountQuality.NOTHING_MISSING;
    for (org.tallyring.proto.internal.v1.CountQuality quality : ranges) {
      label
          .setMaxError(Math.max(label.getMaxError(), quality.getMaxError()))
          .setStandardError(Math.max(label.getStandardError(), quality.getStandardError()));
      if (quality.hasSinceMillis()) {
        since = Math.max(since, quality.getSinceMillis());
      }
    }
    label.setExact(
        label.getExact()
            && label.getMaxError() == 0
            && label.getStandardError() == 0
            && !label.getSampled());
    if (since != CountQuality.NOTHING_MISSING) {
      label.setSinceTime(ProtoTimes.timestamp(since));
    }
  }
}
