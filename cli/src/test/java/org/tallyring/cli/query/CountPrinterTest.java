package org.tallyring.cli.query;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Window;

final class CountPrinterTest {

  @Test
  void reportsTheOldestResponseWithinOneSecond() {
    assertThat(json(label(1_900), label(1_100))).isEqualTo(json(label(1_100)));
  }

  @Test
  void reportsMissingRangesRatherThanAge() {
    AnswerLabel.Builder partial = label(9_000).setRangesIncluded(1);

    assertThat(json(label(1_000), partial, label(2_000))).isEqualTo(json(partial));
  }

  @Test
  void reportsTheLargestErrorBoundOfAnyResponse() {
    assertThat(json(label(1_000), label(2_000).setExact(false).setMaxError(5), label(3_000)))
        .isEqualTo(json(label(1_000).setExact(false).setMaxError(5)));
  }

  private static AnswerLabel.Builder label(long asOfMillis) {
    return AnswerLabel.newBuilder()
        .setWindow(Window.WINDOW_ALL)
        .setAsOfTime(ProtoTimes.timestamp(asOfMillis))
        .setExact(true)
        .setRangesTotal(2)
        .setRangesIncluded(2);
  }

  private static String json(AnswerLabel.Builder... labels) {
    StringWriter out = new StringWriter();
    CountPrinter printer =
        CountPrinter.of(ResultFormat.JSON, new PrintWriter(out), QueryRequest.getDefaultInstance());
    for (AnswerLabel.Builder label : labels) {
      printer.print(GetCountsResponse.newBuilder().setLabel(label).build());
    }
    printer.finish();
    return out.toString();
  }
}
