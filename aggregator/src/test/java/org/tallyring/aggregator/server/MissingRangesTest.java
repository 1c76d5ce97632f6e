package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.WindowLevel;

/** Queries and watches while a range has no live owner. */
@Tag(Tier.EXTENDED)
final class MissingRangesTest {

  /** The prefix makes it a scan, which lacks a range at once. */
  private static final QueryRequest TOP =
      QueryRequest.newBuilder().setRankKeys(true).setPrefix(ByteString.copyFromUtf8("l")).build();

  private static final QueryRequest PARTIAL = TOP.toBuilder().setAllowPartial(true).build();

  @AutoClose private final RunningAggregator running = new RunningAggregator();

  MissingRangesTest() throws IOException, InterruptedException {
    countLeader();
  }

  @ParameterizedTest
  @ValueSource(strings = {"top-k?prefix=l", "total?prefix=l&require_complete=false"})
  void aResultLacksRangesOnlyOnRequest(String query) throws Exception {
    String target = "/v1/namespaces/default/metrics/clicks/" + query;
    loseLeader();

    assertThat(running.get(target).body()).contains("\"INCOMPLETE\"", "only 3 of 4 ranges");
    assertThat(running.get(target + "&allow_partial=true").body())
        .contains("\"ranges_included\":3");
  }

  @Test
  void aQueryWaitsForAFailover() throws Exception {
    loseLeader();
    // Pages are never cached, so the calls to the shards show when a second attempt has begun.
    QueryRequest page = TOP.toBuilder().setPageSize(10).build();
    int before = running.shards.queries();
    query(page.toBuilder().setAllowPartial(true).build());
    int callsPerAttempt = running.shards.queries() - before;

    Future<QueryResponse> result = QueryServiceGrpc.newFutureStub(running.channel).query(page);
    await()
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> result.isDone() || running.shards.queries() > before + 2 * callsPerAttempt + 2);
    moveLeader("shard-1");

    assertThat(result.get().getTotalCount()).isEqualTo(1);
  }

  @Test
  void theWaitEndsBeforeTheDeadline() {
    loseLeader();

    Throwable failure =
        catchThrowable(() ->
            QueryServiceGrpc.newBlockingStub(running.channel)
                .withDeadlineAfter(Duration.ofMillis(2_500))
                .query(TOP));

    assertThat(Errors.reasonOf(failure)).isEqualTo(ErrorReason.ERROR_REASON_INCOMPLETE);
  }

  @Test
  void aWatchOutlastsAFailoverWithoutAPartialResult() {
    Iterator<QueryResponse> watch =
        QueryServiceGrpc.newBlockingStub(running.channel)
            .withDeadlineAfter(TIMEOUT)
            .watchQuery(TOP);
    assertThat(watch.next().getTotalCount()).isEqualTo(1);

    loseLeader();
    // By the end of this query's wait, the watch has failed several times.
    assertThat(catchThrowable(() -> query(TOP))).isNotNull();
    countLeader();
    moveLeader("shard-1");

    QueryResponse next;
    do {
      next = watch.next();
      assertThat(next.getLabel().getRangesIncluded()).isEqualTo(4);
    } while (next.getTotalCount() != 2);
  }

  private void countLeader() {
    running.shards.count(FakeShards.window(WindowLevel.ALL, 0), "leader", 1);
  }

  private void loseLeader() {
    moveLeader("dead-shard");
    await().until(() -> query(PARTIAL).getLabel().getRangesIncluded() == 3);
  }

  private void moveLeader(String shard) {
    running.shards.move(running.shards.rangeOf("leader"), shard);
    running.shards.notifyWatchers();
  }

  private QueryResponse query(QueryRequest request) {
    return QueryServiceGrpc.newBlockingStub(running.channel).query(request);
  }
}
