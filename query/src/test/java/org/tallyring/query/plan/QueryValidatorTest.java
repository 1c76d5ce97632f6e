package org.tallyring.query.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Timestamp;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.query.Fixtures;

final class QueryValidatorTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          k=0                               | BAD_K            | k: 0
          k=1001                            | BAD_K            | k: 1001
          k=ten                             | BAD_K            | k: ten
          page_size=0                       | BAD_SIZE         | page_size: 0
          rank_of=a&neighbors=101           | BAD_PARAMETER    | neighbors: 101
          baseline_hours=169                | BAD_PARAMETER    | baseline_hours: 169
          min_count=0                       | BAD_PARAMETER    | min_count: 0
          order=up                          | BAD_PARAMETER    | order: up
          window=decade                     | BAD_WINDOW       | window: decade
          window=day&last=1h                | BAD_WINDOW       | last: 1h
          start=yesterday                   | BAD_WINDOW       | start: yesterday
          align=around                      | BAD_WINDOW       | align: around
          metric=absent                     | METRIC_NOT_FOUND | absent
          include=absent                    | METRIC_NOT_FOUND | absent
          include=sales,sales               | BAD_PARAMETER    | include: sales twice
          score=0*views                     | BAD_PARAMETER    | score: weight of views
          by=device                         | BAD_LABEL        | by: device
          by=country&include=revenue        | BAD_LABEL        | revenue lacks it
          where=device=phone                | BAD_LABEL        | where: device
          where=country>5                   | BAD_PARAMETER    | where: country>5
          where=country={DE,FR}             | BAD_PARAMETER    | country in (DE,FR)
          where=country!={DE,FR}            | BAD_PARAMETER    | country in (DE,FR)
          where=sales=many                  | BAD_PARAMETER    | where: sales=many
          where=compared.sales>1            | BAD_PARAMETER    | only together with compare
          page_size=5&k=5                   | BAD_PARAMETER    | page_size
          page_size=5&rank_of=a             | BAD_PARAMETER    | with rank_of
          page_size=5&ranks_of=a&ranks_of=b | BAD_PARAMETER    | with ranks_of
          by=country,country                | BAD_PARAMETER    | each label once
          by=weekday&step=day               | BAD_PARAMETER    | by=weekday
          by=country,key&zeros=true         | BAD_PARAMETER    | zeros
          steps=views                       | BAD_PARAMETER    | steps: views
          cohorts=true                      | BAD_PARAMETER    | step: none
          metric=hot                        | BAD_STRATEGY     | only heavy hitters
          metric=hot&rank_of=a              | BAD_STRATEGY     | uses heavy_hitters
          metric=hot&page_size=5            | BAD_STRATEGY     | uses heavy_hitters
          by=key&where=hot<1                | BAD_STRATEGY     | uses heavy_hitters
          steps=revenue,revenue             | BAD_STRATEGY     | cannot be repeated
          """)
  void rejectsAnInvalidQueryWithAReason(String query, String reason, String message) {
    assertThatThrownBy(() -> Fixtures.plan(query))
        .hasMessageContaining(message)
        .extracting(Errors::reasonOf)
        .isEqualTo(ErrorReason.valueOf("ERROR_REASON_" + reason));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          by=key&k=1000                     | ''
          metric=hot&by=key&key=a&key=b     | ''
          by=key&include=hot                | ''
          where=country in ("{DE,FR}")      | ''
          k=5                               | k has no effect without a list of top keys or label values
          by=key&neighbors=2                | neighbors has no effect without the rank of a key
          at=2024-03-01                     | at has no effect on all time; add window or last
          where=country=DE&include=revenue  | the filter on country does not apply to metrics without that label: revenue
          """)
  void acceptsAQueryAndNotesOptionsWithoutEffect(String query, String note) {
    assertThat(String.join("\n", Fixtures.plan(query).notes())).isEqualTo(note);
  }

  @Test
  void anEmptyTimestampIsValidOnlyAsAStartAndHasANote() {
    QueryRequest.Builder request = QueryRequest.newBuilder().setMetric("views");

    request.getWindowBuilder().setStartTime(Timestamp.getDefaultInstance());
    assertThat(QueryValidator.validate(request.build(), Fixtures.NAMESPACE).notes())
        .singleElement()
        .asString()
        .contains("1970-01-01");
    assertThat(Fixtures.plan("start=0").notes()).isEmpty();

    request.getWindowBuilder().clear().setEndTime(Timestamp.getDefaultInstance());
    assertThatThrownBy(() -> QueryValidator.validate(request.build(), Fixtures.NAMESPACE))
        .hasMessageContaining("unset time");
  }

  @Test
  void readsEachColumnOnceAndConditionOnlyColumnsLast() {
    QueryPlan plan = Fixtures.plan("by=key&where=revenue>1&where=sales>2&include=sales,views");

    assertThat(plan.scan().getColumnsList())
        .map(column -> column.getMetric())
        .containsExactly("views", "sales", "revenue");
    assertThat(plan.scan().getOutputs()).isEqualTo(2);
    assertThat(plan.included()).containsExactly(1, 0);
    assertThat(plan.scan().getConditionsList())
        .map(condition -> condition.getColumn())
        .containsExactly(2, 1);
  }

  @Test
  void nestsDimensionsAsLabelTimeAndKey() {
    assertThat(Fixtures.plan("by=key,country&step=day").dimensions())
        .map(Dimension::getKind)
        .containsExactly(
            Dimension.Kind.KIND_LABEL, Dimension.Kind.KIND_TIME, Dimension.Kind.KIND_KEY);
  }

  @ParameterizedTest
  @CsvSource({
    "key=a, true", "key=a&last=24h, true", "key=a&window=week, false",
    "key=a&start=2024-03-01, false", "key=a&key=b, false", "key=a&where=country=DE, false",
    "key=a&step=hour&last=24h, false"
  })
  void looksUpOnlyThePlainCountOfOneKey(String query, boolean count) {
    QueryRequest request = Fixtures.plan(query).request();

    assertThat(DirectLookups.counts(request).isPresent()).isEqualTo(count);
  }
}
