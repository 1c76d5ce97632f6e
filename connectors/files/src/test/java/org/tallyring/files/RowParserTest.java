package org.tallyring.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.tallyring.mapping.AmountParser;
import org.tallyring.mapping.InputRow;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.MappingOptions;
import org.tallyring.mapping.MetricNames;
import org.tallyring.mapping.Metrics;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowParser;
import org.tallyring.mapping.TextNormalizer;
import org.tallyring.mapping.time.TimeFormat;
import org.tallyring.proto.v1.MetricDefinition;

final class RowParserTest {

  private final List<String> messages = new ArrayList<>();
  private final Rejections rejections = new Rejections(messages::add);
  private final List<InputRow> rows = new ArrayList<>();
  private final Metrics metrics =
      new Metrics() {
        @Override
        public @Nullable String require(String name) {
          return Set.of("clicks", "views").contains(name) ? null : "metric: " + name;
        }

        @Override
        public boolean existed(String name) {
          return false;
        }

        @Override
        public MetricDefinition definition(String name) {
          return MetricDefinition.getDefaultInstance();
        }
      };
  private final RowParser parser =
      new RowParser(
          "f.csv",
          () -> LineSpan.NONE,
          TimeFormat.of("epoch_s", ZoneOffset.UTC),
          new AmountParser(
              MappingOptions.parse(Map.of("delta", List.of("n")), name -> name),
              "clicks",
              metrics,
              new MetricNames(metrics, note -> {})::find),
          new TextNormalizer(false),
          rejections.sink("f.csv", rows::add));

  @Test
  void aRowIsParsed() {
    parser.row(raw(7, "größe", "1", "VIEWS", "-3", null, "ann"));

    assertThat(rows)
        .singleElement()
        .satisfies(row -> {
          assertThat(row.where()).isEqualTo("f.csv:7");
          assertThat(new String(row.key(), StandardCharsets.UTF_8)).isEqualTo("größe");
          assertThat(new String(row.user(), StandardCharsets.UTF_8)).isEqualTo("ann");
          assertThat(row.amounts().get(0).metric()).isEqualTo("views");
          assertThat(row.delta()).isEqualTo(-3);
          assertThat(row.timeMillis()).isEqualTo(1_000);
        });
  }

  @Test
  void appliesDefaultsToMissingFields() {
    parser.row(raw(1, "k", null, null, null, null, null));

    assertThat(rows)
        .singleElement()
        .satisfies(row -> {
          assertThat(row.amounts().get(0).metric()).isEqualTo("clicks");
          assertThat(row.delta()).isEqualTo(1);
          assertThat(row.timeMillis()).isNull();
          assertThat(row.user()).isEmpty();
        });
  }

  @Test
  void aZeroAmountIsSkipped() {
    parser.row(raw(1, "k", null, null, "0.00", null, null));

    assertThat(rows).isEmpty();
    assertThat(parser.leftOut()).isEqualTo(1);
    assertThat(rejections.count()).isZero();
  }

  @Test
  void parsesHexAndStringEventIds() {
    parser.row(raw(1, "k", null, null, null, "0x00ff", null));
    parser.row(raw(2, "k", null, null, null, "order-17", null));

    assertThat(rows.get(0).eventId()).containsExactly(0, 0xff);
    assertThat(rows.get(1).eventId()).containsExactly("order-17".getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void rejectsInvalidRowsWithLineAndReason() {
    parser.row(raw(1, "", "1", null, null, null, null));
    parser.row(raw(2, "k".repeat(2049), "1", null, null, null, null));
    parser.row(raw(3, "a\u0001b", "1", null, null, null, null));
    parser.row(raw(4, "k", "", null, null, null, null));
    parser.row(raw(5, "k", "soon", null, null, null, null));
    parser.row(raw(6, "k", "1", "other", null, null, null));
    parser.row(raw(7, "k", "1", null, "none", null, null));
    parser.row(raw(8, "k", "1", null, "", null, null));
    parser.row(raw(9, "k", "1", null, "1.5", null, null));
    parser.row(raw(10, "k", "1", null, "9223372036854775808", null, null));
    parser.row(raw(11, "k", "1", null, null, "", null));
    parser.row(raw(12, "k", "1", null, null, "0x010", null));
    parser.row(raw(13, "k", "1", null, null, null, "u".repeat(2049)));

    assertThat(rows).isEmpty();
    assertThat(rejections.count()).isEqualTo(13);
    assertThat(messages)
        .hasSize(Rejections.SHOWN + 1)
        .startsWith(
            "f.csv:1: rejected: key: 0 bytes (expected: 1-2048 bytes of UTF-8 without control"
                + " characters)")
        .contains("f.csv:5: rejected: time: soon (expected: epoch_s)");
  }

  private static RawRow raw(
      long line,
      String key,
      @Nullable String time,
      @Nullable String metric,
      @Nullable String delta,
      @Nullable String eventId,
      @Nullable String user) {
    var amounts = new RawRow.Amounts(metric, delta, List.of(), Set.of(), false);
    return new RawRow(line, List.of(key), time, amounts, eventId, user, Map.of());
  }
}
