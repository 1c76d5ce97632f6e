package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.testkit.Waits.TIMEOUT;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.RecordStreamRequest;

/** An empty batch takes two bytes, and the response that rejects it a hundred times as many. */
final class StreamBoundsTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  /** Sends all messages before it reads a response. Invalid batches are rejected on this thread. */
  private Status outcomeOf(int messages, int together) {
    var call =
        new ShardCluster(grpc)
            .channel(FIRST)
            .newCall(
                CounterServiceGrpc.getRecordStreamMethod(),
                CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT));
    CompletableFuture<Status> outcome = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            outcome.complete(status);
          }
        },
        new Metadata());
    var empty = RecordStreamRequest.getDefaultInstance();
    var message = empty.toBuilder().addAllTogether(Collections.nCopies(together, empty)).build();
    for (int i = 0; i < messages; i++) {
      call.sendMessage(message);
    }
    call.halfClose();
    call.request(Integer.MAX_VALUE);
    return outcome.join();
  }

  @Test
  void acceptsTheLargestMessage() {
    assertThat(outcomeOf(1, 5_000).getCode()).isEqualTo(Status.Code.OK);
  }

  @Test
  void rejectsAMessageWithTooManyBatches() {
    assertThat(outcomeOf(1, 5_001).getDescription())
        .isEqualTo("together: 5001 (expected: at most 5000 batches)");
  }

  @Test
  void endsTheStreamOfAProducerThatReadsNoResponses() {
    assertThat(outcomeOf(20, 5_000).getDescription())
        .startsWith("the stream has too many unread responses");
  }
}
