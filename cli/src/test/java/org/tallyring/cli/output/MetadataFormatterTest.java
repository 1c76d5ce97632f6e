package org.tallyring.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.Window;

final class MetadataFormatterTest {

  private static final AnswerLabel DAYS =
      AnswerLabel.newBuilder()
          .setBucket(Window.WINDOW_DAY)
          .setStartTime(ProtoTimes.timestamp(Instant.parse("2026-10-01T00:00:00Z").toEpochMilli()))
          .setEndTime(ProtoTimes.timestamp(Instant.parse("2026-10-03T00:00:00Z").toEpochMilli()))
          .build();

  @Test
  void reportsASpanWiderThanRequested() {
    AnswerLabel wider = DAYS.toBuilder().setWider(true).build();

    assertThat(new MetadataFormatter(DAYS).window())
        .isEqualTo("2026-10-01T00:00:00Z to 2026-10-03T00:00:00Z, whole days");
    assertThat(new MetadataFormatter(wider).window())
        .isEqualTo(
            "2026-10-01T00:00:00Z to 2026-10-03T00:00:00Z, whole days, wider than requested");
    assertThat(json(wider)).contains("\"end\":\"2026-10-03T00:00:00Z\",\"wider\":true,");
    assertThat(json(DAYS)).doesNotContain("wider");
  }

  private static String json(AnswerLabel label) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    JsonLine.print(out, new MetadataFormatter(label)::writeFields);
    out.flush();
    return text.toString();
  }

  @Test
  void reportsMissingRanges() {
    AnswerLabel label = AnswerLabel.newBuilder().setRangesTotal(64).setRangesIncluded(40).build();

    assertThat(new MetadataFormatter(label).incomplete())
        .startsWith("INCOMPLETE: only 40 of 64 ranges are in this result");
  }
}
