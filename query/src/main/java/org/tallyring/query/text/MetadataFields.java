package org.tallyring.query.text;

import com.google.protobuf.Timestamp;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Calendars;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.Calendar;

/** The response metadata as the fields of a JSON document. */
public final class MetadataFields {

  private MetadataFields() {}

  /** The fields in order. A time that is absent is null. */
  public static Map<String, @Nullable Object> of(AnswerLabel label) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    boolean isSpan = label.getBucket() != Window.WINDOW_UNSPECIFIED;
    fields.put("window", isSpan ? "span" : Windows.name(label.getWindow()));
    if (isSpan || label.hasBucketLength()) {
      fields.put("bucket", bucket(label));
    }
    if (label.hasTimeZone()) {
      fields.put("time_zone", label.getTimeZone().getName());
    }
    Function<Timestamp, String> boundaries = boundaries(label);
    fields.put("start", label.hasStartTime() ? boundaries.apply(label.getStartTime()) : null);
    fields.put("end", label.hasEndTime() ? boundaries.apply(label.getEndTime()) : null);
    if (label.getWider()) {
      fields.put("wider", true);
    }
    fields.put("as_of", label.hasAsOfTime() ? instant(label.getAsOfTime()) : null);
    fields.put("final", label.getFinal());
    fields.put("revision", label.getRevision());
    fields.put("exact", label.getExact());
    if (label.getMaxError() != 0) {
      fields.put("max_error", Decimals.of(label.getMaxError(), label.getScale()));
    }
    if (label.getScale() > 0) {
      fields.put("scale", label.getScale());
    }
    if (label.getStandardError() > 0) {
      fields.put("standard_error", label.getStandardError());
    }
    if (label.hasSinceTime()) {
      fields.put("since", instant(label.getSinceTime()));
    }
    fields.put("ranges_total", label.getRangesTotal());
    fields.put("ranges_included", label.getRangesIncluded());

    return fields;
  }

  /** The buckets that a span consists of, such as {@code hour} or {@code 10s}. */
  public static String bucket(AnswerLabel label) {
    return label.hasBucketLength()
        ? DurationText.format(ProtoTimes.duration(label.getBucketLength()))
        : Windows.name(label.getBucket());
  }

  /** Formats the boundaries of a response's windows and steps on the clock of its zone. */
  public static Function<Timestamp, String> boundaries(AnswerLabel label) {
    if (!label.hasTimeZone() || !label.hasStartTime()) {
      return MetadataFields::instant;
    }
    Calendar calendar = Calendars.fromProto(label.getTimeZone());
    return time -> calendar.text(ProtoTimes.millis(time));
  }

  /** A time in UTC. */
  public static String instant(Timestamp time) {
    return Instant.ofEpochSecond(time.getSeconds(), time.getNanos()).toString();
  }
}
