package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.RecordResponse;

final class WriteTimeoutTest {

  private static int post(RunningAggregator running, String timeout) throws Exception {
    return running
        .post(
            "/v1/namespaces/default/events",
            "{\"key\":\"a\",\"metric\":\"clicks\"}",
            "tallyring-timeout-ms",
            timeout)
        .statusCode();
  }

  @Test
  void theHeaderOnlyShortensTheShardsDeadline() throws Exception {
    List<Long> remaining = new CopyOnWriteArrayList<>();
    try (RunningAggregator running = new RunningAggregator()) {
      running.servers.stubs.on(
          CounterServiceGrpc.getRecordMethod(),
          (request, call) -> {
            remaining.add(Context.current().getDeadline().timeRemaining(TimeUnit.MILLISECONDS));
            call.onNext(RecordResponse.newBuilder().setApplied(1).build());
            call.onCompleted();
          });
      for (String invalid : List.of("0", "-1", "1s")) {
        assertThat(post(running, invalid)).isEqualTo(400);
      }
      assertThat(remaining).isEmpty();

      assertThat(post(running, "99000")).isEqualTo(200);
      assertThat(post(running, "8000")).isEqualTo(200);
      assertThat(remaining.get(0)).isLessThanOrEqualTo(10_000);
      assertThat(remaining.get(1)).isLessThanOrEqualTo(8_000);
    }
  }
}
