package org.tallyring.query.text;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.Fixtures;

/** Formats the same responses as JSON fields and as CSV. */
final class ResultDocumentTest {

  @Test
  void aComparedRankingHasBothRanks() throws TextFormat.ParseException {
    QueryRequest request = Fixtures.plan("by=key&compare=week&window=day").request();
    QueryResponse response =
        TextFormat.parse(
            """
            dimensions { kind: KIND_KEY }
            total { rows { key: "a" rank: 1 count: 6 compared { rank: 3 count: 2 } } rows { key: "b" rank: 2 count: 5 } }
            """,
            QueryResponse.class);

    assertThat(ResultDocument.of(request, response).get("items"))
        .isEqualTo(
            List.of(
                Map.of(
                    "id", "a", "rank", 1, "count", 6L, "compared", Map.of("rank", 3, "count", 2L)),
                Map.of("id", "b", "rank", 2, "count", 5L)));
    assertThat(ResultTable.of(request, response).csv())
        .isEqualTo("rank,key,count,compared_rank,compared_count\n1,a,6,3,2\n2,b,5,,\n");
  }

  @Test
  void aScaledCountIsADecimal() throws TextFormat.ParseException {
    QueryRequest request = Fixtures.plan("metric=revenue&key=a").request();
    QueryResponse response =
        TextFormat.parse("label { scale: 2 } total { count: -1990 }", QueryResponse.class);

    assertThat(ResultDocument.of(request, response))
        .containsEntry("id", "a")
        .containsEntry("count", new BigDecimal("-19.90"));
    assertThat(ResultTable.of(request, response).csv()).isEqualTo("count\n-19.90\n");
  }

  @Test
  void nestedGroupsBecomeOneRowPerLeaf() throws TextFormat.ParseException {
    QueryRequest request = Fixtures.plan("by=country&step=day").request();
    QueryResponse response =
        TextFormat.parse(
            """
            dimensions { kind: KIND_LABEL name: "country" } dimensions { kind: KIND_TIME } others: 4
            total { count: 7 rows { value: "DE" count: 3 rows { count: 1 } rows { start_time { seconds: 86400 } count: 2 } } }
            """,
            QueryResponse.class);

    assertThat(ResultDocument.of(request, response))
        .containsEntry("by", "country")
        .containsEntry("total", 7L)
        .containsEntry("others", 4L);
    assertThat(ResultTable.of(request, response).csv())
        .isEqualTo("country,start,count\nDE,1970-01-01T00:00:00Z,1\nDE,1970-01-02T00:00:00Z,2\n");
  }
}
