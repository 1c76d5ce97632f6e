package org.tallyring.mapping;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonParser;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.mapping.time.TimeFormat;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;

/** Sums change events, which are written with single quotes, and deduplicates as a shard does. */
final class ChangeEventsTest implements RowParser.Sink {

  private static final String UNITS = "key=sku&delta=qty";
  private static final String TWO = "{'id':1,'sku':'a','qty':2}";
  private static final String FIVE = "{'id':1,'sku':'a','qty':5}";
  private static final String OTHER = "{'id':2,'sku':'a','qty':2}";
  private static final String NONE = "null";

  private final Map<String, Long> counts = new HashMap<>();
  private final Set<String> ids = new HashSet<>();
  private final List<String> rejections = new ArrayList<>();
  private final List<InputRow> rows = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(strings = {"", "&event_id=id", "&event_id=source.lsn"})
  void redeliveredChangesCountOnceAndRecurringOnesEachTime(String id) throws IOException {
    String[] events = {
      event("r", 1, NONE, TWO),
      event("r", 1, NONE, OTHER),
      event("u", 2, TWO, FIVE),
      event("u", 3, FIVE, TWO),
      event("u", 4, TWO, FIVE),
      event("d", 5, OTHER, NONE),
      event("c", 6, NONE, OTHER)
    };

    count(UNITS + id, events);
    count(UNITS + id, events);

    assertCounts(Map.of("units a", 7L));
  }

  @Test
  void eventIdsAreStableAcrossReleases() throws IOException {
    count(UNITS, event("c", 1, NONE, TWO));

    assertThat(ids).containsExactly("a bce4e7615d10c9563160758b57f14dee");
  }

  @Test
  void aChangeCountsInEachMetricAndForEachListElement() throws IOException {
    String order = event("c", 1, NONE, "{'items':[{'sku':'a','qty':2},{'sku':'a','qty':2}]}");

    count("key=items.sku&delta=items.qty", order, order);
    count("key=items.sku&amount=lines", order, order);

    assertCounts(Map.of("units a", 4L, "lines a", 2L));
  }

  @Test
  void flattenedEventsAreDeduplicatedIfTheyHaveAPosition() throws IOException {
    String insert = "{'sku':'a','qty':2,'__op':'c','__lsn':%s,'__ts_ms':%s}";

    count(
        UNITS,
        insert.formatted(7, 1),
        insert.formatted(7, 2),
        insert.formatted(NONE, 3),
        insert.formatted(NONE, 3));

    assertCounts(Map.of("units a", 6L));
  }

  @Test
  void withoutAPositionAPrimaryKeyIsNoEventId() {
    assertThatThrownBy(
            () -> count(UNITS + "&event_id=id", event("u", 1, TWO, FIVE).replace("lsn", "other")))
        .hasMessageContaining("keeps its event id");
    assertCounts(Map.of());
  }

  @Test
  void aNullAddsNothingOrItsDefault() throws IOException {
    String unknown = "{'id':1,'sku':'a','qty':null}";
    String[] events = {
      event("c", 1, NONE, unknown), event("u", 2, unknown, FIVE), event("c", 3, NONE, unknown)
    };

    count("key=sku&amount=units=qty+1&amount=lines", events);
    assertCounts(Map.of("units a", 6L, "lines a", 2L));
    counts.clear();
    count(UNITS + "&default=qty=100", events);
    assertCounts(Map.of("units a", 105L));
  }

  @Test
  void aRowCountsOnceItGetsAKey() throws IOException {
    count(UNITS, event("u", 1, "{'id':1,'sku':null,'qty':2}", TWO));

    assertCounts(Map.of("units a", 2L));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'id':1}",
        "{'id':1,'sku':null,'qty':null}",
        "{'sku':'a','qty':0}",
        "{'id':1,'sku':0,'qty':'0.00','status':'new'}",
        "{'cart':1,'sku':7,'qty':0,'status':''}"
      })
  void aKeyOnlyDeleteIsRejectedDespiteFiltersAndDefaults(String before) throws IOException {
    count(UNITS + "&where=status=paid&default=qty=1", event("d", 1, before, NONE));

    assertThat(rejections).singleElement().asString().contains("REPLICA IDENTITY FULL");
  }

  @Test
  void aDeleteWithRealZerosCounts() throws IOException {
    String mapping = "key=sku&amount=units=qty&amount=lines";
    String empty = "{'sku':'a','qty':0}";

    count(mapping, event("c", 1, NONE, empty), event("d", 2, empty, NONE));
    count(mapping, event("u", 3, "{'sku':'a','qty':1}", empty), event("d", 4, empty, NONE));
    count(mapping, event("d", 5, "{'id':1,'sku':'a','qty':0}", NONE));
    count(mapping, event("d", 6, "{'id':1,'sku':0,'qty':3}", NONE));

    assertCounts(Map.of("units a", -1L, "lines a", -2L, "units 0", -3L, "lines 0", -1L));
  }

  @Test
  void onlyTheFirstSnapshotOfEachTableCounts() throws IOException {
    count(
        UNITS,
        event("r", 1, NONE, TWO),
        event("r", 2, NONE, TWO),
        event("r", 3, NONE, FIVE).replace("orders", "returns"));
    count(UNITS, event("c", 4, NONE, OTHER), event("r", 5, NONE, OTHER));

    assertThat(counts).isEqualTo(Map.of("units a", 9L));
    assertThat(rejections).hasSize(2).allMatch(message -> message.contains("second snapshot"));
  }

  @Test
  void anIncrementalSnapshotCountsOnlyIfAConditionSelectsIt() throws IOException {
    String read = "{'op':'r','source':{'snapshot':'incremental','lsn':null},'after':" + TWO + "}";

    count(UNITS, read);
    count(UNITS + "&where=source.snapshot in (false,incremental)", read);

    assertThat(counts).isEqualTo(Map.of("units a", 2L));
    assertThat(rejections).singleElement().asString().contains("incremental snapshot");
  }

  @Test
  void anExcludedEventDoesNotStopTheImport() throws IOException {
    count(UNITS + "&where=source.table=returns", event("u", 1, NONE, TWO));
    count(UNITS + "&where=op!=t", event("t", 2, NONE, NONE), event("c", 3, NONE, TWO));

    assertCounts(Map.of("units a", 2L));
  }

  @ParameterizedTest
  @CsvSource({
    "time=at, io.debezium.time.Date, 20807, 2026-12-19T23:00:00Z",
    "time=after.at, org.apache.kafka.connect.data.Date, 20807, 2026-12-19T23:00:00Z",
    "time=at, io.debezium.time.Timestamp, 315532800000, 1979-12-31T23:00:00Z",
    "time=at, io.debezium.time.MicroTimestamp, 1797760800123456, 2026-12-20T09:00:00.123Z",
    "time=at, io.debezium.time.NanoTimestamp, 1797760800000000000, 2026-12-20T09:00:00Z",
    "time=day&time=at, io.debezium.time.MicroTime, 36000000000, 2026-12-20T09:00:00Z"
  })
  void theSchemaGivesTheUnitOfALocalTime(String time, String type, long value, Instant expected)
      throws IOException {
    count(
        "key=sku&" + time,
        "{'schema':{'fields':[{'field':'after','fields':[{'field':'at','name':'%s'}]}]},'payload':%s}"
            .formatted(
                type, event("c", 1, NONE, "{'sku':'a','day':'2026-12-20','at':" + value + "}")));

    assertThat(rows).extracting(InputRow::timeMillis).containsExactly(expected.toEpochMilli());
  }

  private void assertCounts(Map<String, Long> expected) {
    assertThat(rejections).isEmpty();
    assertThat(counts).isEqualTo(expected);
  }

  private static String event(String op, int lsn, String before, String after) {
    return "{'op':'%s','source':{'table':'orders','lsn':%s},'before':%s,'after':%s}"
        .formatted(op, lsn, before, after);
  }

  /** Runs one import. */
  private void count(String mapping, String... events) throws IOException {
    Map<String, List<String>> options = new HashMap<>();
    for (String option : (mapping + "&changes=debezium").split("&", -1)) {
      String[] parts = option.split("=", 2);
      options.computeIfAbsent(parts[0], name -> new ArrayList<>()).add(parts[1]);
    }
    InputColumns columns = MappingOptions.parse(options, name -> name);
    Metrics metrics =
        new FixedMetrics(
            MetricDefinition.newBuilder().setName("units").build(),
            MetricDefinition.newBuilder().setName("lines").build());
    RowParser parser =
        new RowParser(
            "test",
            () -> LineSpan.NONE,
            TimeFormat.any(ZoneOffset.ofHours(1), null),
            new AmountParser(
                columns, "units", metrics, name -> new MetricNames.Resolution(name, null)),
            new TextNormalizer(/* exact= */ false),
            this);
    JsonEvents reader = JsonEvents.of(columns);
    for (String event : events) {
      try (JsonParser json = JsonEvents.JSON.createParser(event.replace('\'', '"'))) {
        json.nextToken();
        assertThat(reader.read(json)).isNull();
        reader.emit(1, parser);
      }
    }
  }

  @Override
  public boolean accept(InputRow row) {
    String key = new String(row.key(), UTF_8);
    if (row.eventId() == null || ids.add(key + " " + HexFormat.of().formatHex(row.eventId()))) {
      row.amounts()
          .forEach(
              amount -> counts.merge(amount.metric() + " " + key, amount.minorUnits(), Long::sum));
    }
    return rows.add(row);
  }

  @Override
  public void reject(long line, ErrorReason reason, String message) {
    rejections.add(message);
  }
}
