package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.client.Query;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;

final class RankingCheckTest {

  private static final Query TOP = Query.of("m").rankKeys().k(2);

  private final AtomicLong clock = new AtomicLong();
  private final RankingCheck check = new RankingCheck("m", clock::get);
  private final AnswerLabel.Builder label = AnswerLabel.newBuilder().setAsOfTime(second(100));

  @BeforeEach
  void acknowledgeThreeKeys() {
    acknowledge("a", 5, 10);
    acknowledge("b", 5, 70);
    acknowledge("c", 9, 80);
  }

  @Test
  void allowsOnlyOneRankingOnceAllIsAcknowledged() {
    assertThat(difference(TOP, row(1, "c", 9), row(2, "a", 5))).isEmpty();
    assertThat(difference(TOP, row(1, "c", 8))).contains("count of c: 8 (expected: 9..9)");
    assertThat(difference(TOP, row(1, "c", 9), row(2, "b", 5)))
        .contains("rank of b: 2 (expected: 3..3)");
    assertThat(difference(TOP, row(1, "c", 9), row(3, "b", 5)))
        .contains("a row is skipped or repeated at b");
    assertThat(difference(TOP, row(1, "c", 9))).contains("a is missing");
    assertThat(difference(Query.of("m").rankOf("b", 0), row(3, "b", 5))).isEmpty();
    assertThat(difference(Query.of("m").rankOf("b", 0), row(0, "b", 0))).contains("b is missing");
  }

  @Test
  void anIncrementAcknowledgedSinceAsOfIsOptional() {
    label.setAsOfTime(second(80));

    assertThat(difference(TOP, row(1, "a", 5), row(2, "b", 5))).isEmpty();
    assertThat(difference(TOP, row(1, "c", 9), row(2, "a", 5))).isEmpty();
  }

  @Test
  void aSpanMustDropEarlierMinutes() {
    label.setStartTime(second(60)).setEndTime(second(120));

    assertThat(difference(TOP, row(1, "c", 9), row(2, "b", 5))).isEmpty();
    assertThat(difference(TOP, row(1, "c", 9), row(2, "a", 5)))
        .contains("count of a: 5 (expected: 0..0)");
  }

  @Test
  void aRankingMayLackRangesOnlyOnRequestAndMustNotOvercount() {
    label.setRangesTotal(2).setRangesIncluded(1);

    assertThat(difference(TOP, row(1, "b", 5))).contains("a successful result lacks ranges");
    assertThat(difference(TOP.allowPartial(), row(1, "b", 5))).isEmpty();
    assertThat(difference(TOP.allowPartial(), row(1, "b", 6)))
        .contains("count of b: 6 (expected: 0..5)");
  }

  private void acknowledge(String key, long delta, long second) {
    clock.set(second * 1_000);
    Sent sent = new Sent(second, "m", key, delta, clock.get());
    check.sending(sent);
    check.acknowledged(sent);
  }

  private Optional<String> difference(Query query, QueryRow... rows) {
    QueryRow.Builder total = QueryRow.newBuilder().addAllRows(List.of(rows));
    return check.difference(
        query.toProto(), QueryResponse.newBuilder().setLabel(label).setTotal(total).build());
  }

  private static QueryRow row(int rank, String key, long count) {
    return QueryRow.newBuilder()
        .setRank(rank)
        .setKey(ByteString.copyFromUtf8(key))
        .setCount(count)
        .build();
  }

  private static Timestamp second(long second) {
    return Timestamp.newBuilder().setSeconds(second).build();
  }
}
