package org.tallyring.mapping;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonParser;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Lists;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;

final class JsonEventsTest {
  private static final MetricDefinition UNITS =
      MetricDefinition.newBuilder().setName("units").build();
  private static final MetricDefinition REVENUE =
      MetricDefinition.newBuilder().setName("revenue").setScale(2).build();
  private static final ImmutableMap<String, List<String>> CHANGES =
      ImmutableMap.of(
          "key", List.of("sku"), "amount", List.of("units=n"), "changes", List.of("debezium"));

  @Test
  void eachLineItemIsAnEventWithAllItsAmounts() throws IOException {
    assertThat(
            map(
                Map.of(
                    "key",
                    List.of("items.sku"),
                    "amount",
                    List.of("units=items.n", "revenue=items.n*items.price"),
                    "label",
                    List.of("country"),
                    "where",
                    List.of("status=paid")),
                "{'status':'paid','country':'DE','items':[{'sku':'a','n':3,'price':1.25},{'sku':'b','n':0,'price':9},{'sku':'c','n':1,'price':0.001}]}",
                "{'status':'open','country':'FR','items':[{'sku':'d','n':1,'price':1}]}"))
        .containsExactly(
            "a units=3 revenue=3.75 {country=DE}",
            "rejected: revenue: 0.001 (expected: "
                + Decimals.rule(2)
                + "; it needs a metric created with --scale 3 or --round half-even)");
  }

  @Test
  void anUpdateRetractsTheOldRowAndADeleteRetracts() throws IOException {
    assertThat(
            map(
                CHANGES,
                "{'op':'c','before':null,'after':{'sku':'a','n':2}}",
                "{'op':'u','before':{'sku':'a','n':2},'after':{'sku':'b','n':5}}",
                "{'op':'d','before':{'sku':'b','n':5},'after':null}"))
        .containsExactly("a units=2 {}", "a units=-2 {}", "b units=5 {}", "b units=-5 {}");
  }

  @Test
  void anUpdateMovesAJoinedKeyAcrossANumericCondition() throws IOException {
    assertThat(
            map(
                Map.of(
                    "key",
                    List.of("shop", "sku"),
                    "amount",
                    List.of("units=n"),
                    "where",
                    List.of("n>=2"),
                    "changes",
                    List.of("debezium")),
                "{'op':'c','after':{'shop':null,'sku':'a','n':2}}",
                "{'op':'u','before':{'shop':null,'sku':'a','n':2},'after':{'shop':'x','sku':'a','n':1}}",
                "{'op':'u','before':{'shop':'x','sku':'a','n':1},'after':{'shop':'x','sku':'a','n':10}}"))
        .containsExactly("|a units=2 {}", "|a units=-2 {}", "x|a units=10 {}");
  }

  @Test
  void differentPartsNeverJoinToOneKey() {
    List<String> pieces = List.of("", "a", "|", "\\");
    List<String> parts =
        Lists.cartesianProduct(pieces, pieces).stream()
            .map(each -> String.join("", each))
            .distinct()
            .toList();

    assertThat(Lists.cartesianProduct(parts, parts, parts).stream().map(RawRow::join).distinct())
        .hasSize(13 * 13 * 13);
  }

  @Test
  void decodesTheDecimalsOfKafkaConnect() throws IOException {
    assertThat(
            map(
                Map.of(
                    "key",
                    List.of("sku"),
                    "amount",
                    List.of("revenue=total"),
                    "changes",
                    List.of("debezium")),
                "{'schema':{'fields':[{'field':'after','fields':[{'field':'total','name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'2'}}]}]},"
                    + "'payload':{'op':'c','after':{'sku':'a','total':'B88='}}}"))
        .containsExactly("a revenue=19.99 {}");
  }

  @Test
  void aMissingOldRowNamesTheDatabaseSetting() {
    assertThatThrownBy(() -> map(CHANGES, "{'op':'u','before':null,'after':{'sku':'a','n':1}}"))
        .isInstanceOf(MappingException.class)
        .hasMessageContaining("REPLICA IDENTITY FULL");
  }

  @Test
  void withoutTheOptionAnUpdateStopsTheImport() throws IOException {
    Map<String, List<String>> options =
        Map.of("key", List.of("after.sku"), "amount", List.of("units=after.n"));
    assertThat(map(options, "{'op':'c','source':{},'before':null,'after':{'sku':'a','n':2}}"))
        .containsExactly("a units=2 {}");
    assertThatThrownBy(() ->
            map(
                options,
                "{'op':'u','source':{},'before':{'sku':'a','n':2},'after':{'sku':'a','n':1}}"))
        .isInstanceOf(MappingException.class)
        .hasMessageContaining("debezium");
  }

  @Test
  void anAmountFromOutsideAListCountsOncePerRecord() throws IOException {
    assertThat(
            map(
                options("key=who", "amount=revenue=total", "amount=units=items.n"),
                "{'who':'a','items':[{'n':1},{'n':2}],'total':30.5}",
                "{'who':'b','total':5,'items':[]}"))
        .containsExactly("a revenue=30.50 units=1 {}", "a units=2 {}", "b revenue=5.00 {}");
    assertThat(
            map(
                options("key=who", "delta=total", "where=items.n=2"),
                "{'who':'a','total':7,'items':[{'n':1},{'n':2},{'n':2}]}",
                "{'who':'b','total':5,'items':[]}"))
        .containsExactly("a units=7 {}");
  }

  @Test
  void anAmountThatBelongsToNoElementIsRejected() {
    for (Map<String, List<String>> options :
        List.of(
            options("key=o.items.sku", "amount=revenue=total", "amount=units=o.items.n"),
            options("key=who", "delta=total", "label=sku=o.items.sku"),
            options("key=who", "amount=revenue=o.total", "amount=units=o.items.n"))) {
      assertThatThrownBy(() ->
              map(
                  options,
                  "{'who':'a','total':7,'o':[{'total':7,'items':[{'sku':'x','n':1},{'sku':'y','n':2}]}]}"))
          .isInstanceOf(MappingException.class)
          .hasMessageContaining("total is outside the list");
    }
  }

  @Test
  void aListOfLabelsWithinAnotherCountsEachOuterElementOnce() throws IOException {
    var options = options("key=items.sku", "label=tag=items.tags");

    assertThat(
            map(
                options,
                "{'items':[{'sku':'a','tags':['x']},{'sku':'b','tags':[]},{'sku':'c','tags':['y']}]}"))
        .containsExactly("a units=1 {tag=x}", "b units=1 {tag=}", "c units=1 {tag=y}");
    assertThatThrownBy(() -> map(options, "{'items':[{'sku':'a','tags':['x','y']}]}"))
        .hasMessageContaining("label column items.tags has several values");
  }

  @Test
  void aConditionOnAListOfLabelsDoesNotMultiplyItsRecord() throws IOException {
    var options = options("key=who", "label=tag=tags", "where=tags!=hidden");

    assertThat(map(options, "{'who':'a','tags':['hidden','x']}", "{'who':'b','tags':[]}"))
        .containsExactly("a units=1 {tag=x}", "b units=1 {tag=}");
    assertThatThrownBy(() -> map(options, "{'who':'a','tags':['x','y']}"))
        .hasMessageContaining("label column tags has several values");
  }

  @Test
  void aListOfLabelsCountsItsRecordOnceOrIsRejected() throws IOException {
    for (Map<String, List<String>> options :
        List.of(
            options("key=who", "label=tag=tags"),
            options("key=who", "amount=units", "label=tag=tags"))) {
      assertThat(map(options, "{'who':'a','tags':['x']}", "{'who':'b','tags':[]}"))
          .containsExactly("a units=1 {tag=x}", "b units=1 {tag=}");
      assertThatThrownBy(() -> map(options, "{'who':'a','tags':['x','y']}"))
          .isInstanceOf(MappingException.class)
          .hasMessageContaining("label column tags has several values");
    }
    assertThat(
            map(
                options("key=who", "amount=units", "amount=revenue=items.n", "label=sku=items.sku"),
                "{'who':'a','items':[{'sku':'x','n':1},{'sku':'y','n':2}]}"))
        .containsExactly("a units=1 revenue=1.00 {sku=x}", "a units=1 revenue=2.00 {sku=y}");
  }

  @Test
  void eachKeyOfAListInheritsTheOnlyAmount() throws IOException {
    assertThat(map(options("key=tags", "delta=views"), "{'tags':['a','b'],'views':7}"))
        .containsExactly("a units=7 {}", "b units=7 {}");
  }

  @Test
  void theDecimalMarkAppliesToStringsOnly() throws IOException {
    assertThat(
            map(
                options("key=k", "amount=revenue=n", "decimal_mark=comma"),
                "{'k':'a','n':1.250}",
                "{'k':'b','n':'1.250'}",
                "{'k':'c','n':'1,250'}",
                "{'k':'d','n':'1.25'}"))
        .containsExactly(
            "a revenue=1.25 {}",
            "b revenue=1250.00 {}",
            "c revenue=1.25 {}",
            "rejected: n: 1.25 (expected: a number with a decimal comma, as --decimal-mark says)");
  }

  @Test
  void aMessageDoesNotFollowItsNeighbors() throws IOException {
    assertThat(
            map(
                    options("key=k", "amount=revenue=n"),
                    "{'k':'a','n':'1,5'}",
                    "{'k':'b','n':'1.250'}")
                .get(1))
        .startsWith("rejected: n: 1.250 (expected: an unambiguous number");
  }

  @Test
  void aDefaultReplacesMissingNullAndEmptyValues() throws IOException {
    assertThat(
            map(
                options(
                    "key=k",
                    "amount=revenue=9-off",
                    "label=c",
                    "default=off=0.5",
                    "default=c=none"),
                "{'k':'a'}",
                "{'k':'b','off':null}",
                "{'k':'c','off':' '}",
                "{'k':'d','off':2,'c':'DE'}"))
        .containsExactly(
            "a revenue=8.50 {c=none}",
            "b revenue=8.50 {c=none}",
            "c revenue=8.50 {c=none}",
            "d revenue=7.00 {c=DE}");
  }

  @Test
  void rejectsInvalidDefaults() {
    for (String value : List.of("n", "n=", "other=0", "n=none", "n=1.250", "id=1")) {
      assertThatThrownBy(() -> map(options("key=k", "delta=n", "event_id=id", "default=" + value)))
          .isInstanceOf(MappingException.class)
          .hasMessageStartingWith("--default: ");
    }
  }

  private static Map<String, List<String>> options(String... pairs) {
    return Stream.of(pairs)
        .map(pair -> pair.split("=", 2))
        .collect(
            Collectors.groupingBy(
                pair -> pair[0], Collectors.mapping(pair -> pair[1], Collectors.toList())));
  }

  /** Maps JSON objects, which are written with single quotes, and describes the outcomes. */
  private static List<String> map(Map<String, List<String>> options, String... records)
      throws IOException {
    InputColumns columns = MappingOptions.parse(options, name -> "--" + name);
    List<String> outcomes = new ArrayList<>();
    RowParser rows =
        new RowParser(
            "test",
            () -> LineSpan.NONE,
            null,
            new AmountParser(
                columns,
                "units",
                new FixedMetrics(UNITS, REVENUE),
                name -> new MetricNames.Resolution(name, null)),
            new TextNormalizer(/* exact= */ false),
            new RowParser.Sink() {
              @Override
              public boolean accept(InputRow row) {
                return outcomes.add(
                    new String(row.key(), StandardCharsets.UTF_8)
                        + row.amounts().stream()
                            .map(amount -> " " + amount.metric() + "=" + amount.number())
                            .collect(Collectors.joining())
                        + " "
                        + row.labels());
              }

              @Override
              public void reject(long line, ErrorReason reason, String message) {
                outcomes.add("rejected: " + message);
              }
            });
    JsonEvents events = JsonEvents.of(columns);
    for (String record : records) {
      try (JsonParser parser = JsonEvents.JSON.createParser(record.replace('\'', '"'))) {
        parser.nextToken();
        assertThat(events.read(parser)).isNull();
        events.emit(1, rows);
      }
    }
    return outcomes;
  }
}
