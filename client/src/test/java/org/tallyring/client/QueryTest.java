package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.Trend;
import org.tallyring.proto.v1.Window;
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.WindowLevel;

final class QueryTest {
  private static final Query VIEWS = Query.of("views");

  @Test
  void setsEveryFieldOfTheRequest() {
    Set<FieldDescriptor> set = new HashSet<>();
    Stream.of(
            VIEWS
                .window(WindowSelection.allTime())
                .requireComplete()
                .where("country!=DE")
                .filterMetricOnly()
                .keys("a")
                .prefix("a")
                .contains("a")
                .search("A")
                .descending()
                .offset(3),
            VIEWS
                .by("country")
                .stepByBucket()
                .rankKeys()
                .include("buys")
                .score("2*buys")
                .countKeys()
                .zeros()
                .compare(EarlierTime.WEEK)
                .k(3)
                .ascending()
                .equalTies(),
            VIEWS.score("buys/views").comparePrevious().rankOf("a", 1).page(5, "token").trending(),
            VIEWS.ranksOf("a", "b").except("c").allowPartial(),
            VIEWS.ranksOf("a").within("category").allLevels(),
            VIEWS.countsOf(List.of("a", "b")).show("name"),
            VIEWS.by("country").rankOfValue("DE", 0),
            VIEWS.step(Duration.ofMinutes(5)).topOverall(),
            VIEWS.expected().anomalies(5),
            VIEWS.autoStep(),
            Query.cohorts("views", CalendarPeriod.WEEK),
            Query.funnel("views", "buys").anyOrder())
        .forEach(query -> set.addAll(query.toProto().getAllFields().keySet()));

    assertThat(QueryRequest.getDescriptor().getFields())
        .filteredOn(field -> !set.contains(field))
        .extracting(FieldDescriptor::getName)
        .containsExactly("namespace");
  }

  @Test
  void filtersAccumulateAndLeaveTheOriginalUnchanged() {
    Query filtered = VIEWS.where("country in (DE,FR)", "buys>=2").whereIn("page", "a,b=c");

    assertThat(filtered.toProto().getWhereList())
        .extracting(FilterText::format)
        .containsExactly("country in (DE,FR)", "buys>=2", "page in (\"a,b=c\")");
    assertThat(VIEWS).isEqualTo(Query.of("views"));
  }

  @Test
  void aLaterOptionReplacesOneThatItExcludes() {
    assertThat(
            VIEWS.score("2*buys").comparePrevious().score("buys/views").compare(EarlierTime.YEAR))
        .isEqualTo(VIEWS.score("buys/views").compare(EarlierTime.YEAR));
    assertThat(VIEWS.step(Duration.ofMinutes(5)).stepByBucket()).isEqualTo(VIEWS.stepByBucket());
    assertThat(VIEWS.autoStep().stepByBucket()).isEqualTo(VIEWS.stepByBucket());
    assertThat(VIEWS.baselineHours(3).trending(5).trending().toProto().getTrend())
        .isEqualTo(Trend.newBuilder().setBaselineHours(3).setMinCount(5).build());
  }

  @Test
  void rejectsMalformedArguments() {
    assertThatThrownBy(() -> VIEWS.where("country")).isInstanceOf(TallyringException.class);
    assertThatThrownBy(() -> VIEWS.score("views")).isInstanceOf(TallyringException.class);
    assertThatThrownBy(() -> VIEWS.keys(List.of())).hasMessageContaining("keys: none");
    assertThatThrownBy(Query::funnel).hasMessageContaining("steps: 0");
  }

  @Test
  void attemptTimeoutOfEveryScanExceedsTheServerTimeLimit() {
    WindowSelection day = WindowSelection.last(Duration.ofHours(24));
    List<ReadRequest<?, ?>> scans =
        List.of(new QueryCalls("shop", VIEWS).once(), TopK.request("shop", "views", day, 10));

    assertThat(scans)
        .allSatisfy(scan ->
            assertThat(scan.attemptLimit()).as(scan.name()).isGreaterThan(Duration.ofSeconds(8)));
  }

  @Test
  void anAttemptOfAQueryWithGroupsHasTheWholeDeadline() {
    assertThat(new QueryCalls("shop", VIEWS.by("name")).once().attemptLimit())
        .isGreaterThan(Duration.ofDays(365));
    assertThat(new QueryCalls("shop", VIEWS).once().attemptLimit()).hasSeconds(10);
  }

  @Test
  void selectsDateRangesAndCalendarPeriods() {
    WindowSelection november =
        WindowSelection.between(LocalDate.of(2026, 11, 1), LocalDate.of(2026, 12, 1));
    WindowSelection since = WindowSelection.since(Instant.parse("2026-11-01T05:00:00Z"));

    assertThat(november)
        .hasToString("2026-11-01..2026-12-01")
        .isEqualTo(WindowSelection.parse("2026-11-01..2026-12-01", null));
    assertThat(november.around().toSelector().getLocalEnd()).isTrue();
    assertThat(since.toSelector().getLocalStart()).isFalse();
    assertThat(WindowSelection.parse(since.toString(), null)).isEqualTo(since);
    assertThat(WindowSelection.parse("quarter", "current"))
        .isEqualTo(WindowSelection.current(CalendarPeriod.QUARTER))
        .hasToString("quarter at current");
    assertThatThrownBy(() -> WindowSelection.parse("2026-11-01..2026-11-01", null))
        .hasMessageContaining("end: ");
    assertThatThrownBy(() -> WindowSelection.parse("..2026-11-01", null))
        .isInstanceOf(TallyringException.class);
  }

  @Test
  void readsATreeOfRows() {
    QueryResponse.Builder response =
        QueryResponse.newBuilder()
            .setLabel(AnswerLabel.newBuilder().setWindow(Window.WINDOW_QUARTER));
    response
        .getTotalBuilder()
        .addRowsBuilder()
        .setValue("DE")
        .addRowsBuilder()
        .setKey(ByteString.copyFromUtf8("a"))
        .addIncluded(2)
        .setScoreMicros(250_000)
        .getComparedBuilder()
        .setRank(4);

    QueryResult result = new QueryResult(response.build(), List.of("buys"));

    QueryResult.Row key = result.rows().get(0).rows().get(0);
    assertThat(key.key()).isEqualTo("a");
    assertThat(key.included()).isEqualTo(Map.of("buys", 2L));
    assertThat(key.score()).contains(new BigDecimal("0.25"));
    assertThat(key.compared().map(QueryResult.Row::rank)).contains(4L);
    assertThat(result.totalCount()).isEmpty();
    assertThat(result.label().level()).isEqualTo(WindowLevel.MONTH);
    assertThat(result.label().isSpan()).isTrue();
  }
}
