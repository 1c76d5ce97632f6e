package org.tallyring.cli.output;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.Timestamp;
import java.io.IOException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Windows;
import org.tallyring.query.text.MetadataFields;

/** Formats response metadata as text or JSON. The JSON field names match the REST API. */
public final class MetadataFormatter {

  private static final String INCOMPLETE = "INCOMPLETE";

  private final AnswerLabel label;

  public MetadataFormatter(AnswerLabel label) {
    this.label = label;
  }

  /** The window in words, for example {@code day 2012-07-04T00:00:00Z to 2012-07-05T00:00:00Z}. */
  public String window() {
    if (isSpan()) {
      return start()
          + " to "
          + end()
          + ", whole "
          + (label.hasBucketLength()
              ? "buckets of " + MetadataFields.bucket(label)
              : MetadataFields.bucket(label) + "s")
          + zone()
          + (label.getWider() ? ", wider than requested" : "");
    }
    if (label.getWindow() == Window.WINDOW_ALL) {
      return "all time" + zone();
    }
    return Windows.name(label.getWindow()) + " " + start() + " to " + end() + zone();
  }

  private String zone() {
    return label.hasTimeZone() ? ", " + label.getTimeZone().getName() : "";
  }

  /** The period and step of a series in words. */
  public String series() {
    return start()
        + " to "
        + end()
        + " by "
        + (label.hasBucketLength() ? MetadataFields.bucket(label) : Windows.name(label.getWindow()))
        + zone();
  }

  /** Describes the freshness, completeness and error bound. */
  public String quality() {
    String revision = label.getRevision() == 0 ? "" : ", revision " + label.getRevision();
    return "as of "
        + asOf()
        + (label.getFinal() ? ", final" : ", still counting")
        + revision
        + (isComplete() ? precision() : ", " + INCOMPLETE)
        + ", "
        + label.getRangesIncluded()
        + " of "
        + label.getRangesTotal()
        + " ranges";
  }

  private String precision() {
    String since =
        label.hasSinceTime()
            ? ", counted since " + MetadataFields.instant(label.getSinceTime())
            : "";
    if (label.getExact()) {
      return ", exact" + since;
    }
    String standardError =
        label.getStandardError() > 0
            ? String.format(Locale.ROOT, ", standard error %.2g %%", 100 * label.getStandardError())
            : "";
    String maxError =
        label.getMaxError() != 0
            ? ", off by at most "
                + (label.getScale() == 0
                    ? Long.toUnsignedString(label.getMaxError())
                    : Decimals.of(label.getMaxError(), label.getScale()).toString())
            : "";
    String errors = standardError + maxError;
    if (errors.isEmpty() && !label.getSampled() && label.getWider()) {
      return ", not exact: rounded to whole buckets" + since;
    }
    boolean sampled = label.getSampled() || errors.isEmpty();
    return (sampled ? ", estimated from a sample" : "") + errors + since;
  }

  /** Whether all ranges are included. */
  public boolean isComplete() {
    return label.getRangesIncluded() >= label.getRangesTotal();
  }

  /** Returns the warning for an incomplete result. */
  public String incomplete() {

    return INCOMPLETE
        + ": only "
        + label.getRangesIncluded()
        + " of "
        + label.getRangesTotal()
        + " ranges are in this result; `tally ranges` shows which have no owner";
  }

  /** Writes the metadata as fields of the open object. */
  public void writeFields(JsonGenerator json) throws IOException {
    JsonLine.writeFields(json, MetadataFields.of(label));
  }

  private boolean isSpan() {
    return label.getBucket() != Window.WINDOW_UNSPECIFIED;
  }

  private @Nullable String start() {
    return label.hasStartTime() ? boundary(label.getStartTime()) : null;
  }

  private @Nullable String end() {
    return label.hasEndTime() ? boundary(label.getEndTime()) : null;
  }

  private String asOf() {
    return MetadataFields.instant(label.getAsOfTime());
  }

  private String boundary(Timestamp time) {
    return MetadataFields.boundaries(label).apply(time);
  }
}
