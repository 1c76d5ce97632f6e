package org.tallyring.shardserver.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.shardserver.admission.Sender;
import org.tallyring.testkit.ManualScheduler;
import org.tallyring.transport.call.DeadlineQueue;

final class WriteQueueTest {

  private static final int MAX_WAITING = 3;
  private static final RecordResponse APPLIED = RecordResponse.newBuilder().setApplied(1).build();

  private final ManualScheduler executor = new ManualScheduler();
  private final List<CompletableFuture<RecordResponse>> started = new ArrayList<>();
  private final WriteQueue queue =
      new WriteQueue(
          (request, sender) -> {
            if (request.getIncrementsCount() == 0) {
              throw new IllegalArgumentException("no increments");
            }
            started.add(new CompletableFuture<>());
            return started.getLast();
          },
          MAX_WAITING,
          executor,
          new DeadlineQueue(executor::schedule, executor::nanoTime));

  private CompletableFuture<RecordResponse> record(int increments) {
    CompletableFuture<RecordResponse> response =
        queue.record(
            RecordRequest.newBuilder()
                .addAllIncrements(Collections.nCopies(increments, Increment.getDefaultInstance()))
                .build(),
            Sender.NEVER_LEAVES);
    executor.runAll();
    return response;
  }

  private void respond(int write) {
    started.get(write).complete(APPLIED);
    executor.runAll();
  }

  @Test
  void aLoneCallerNeverWaits() {
    for (int i = 0; i < 3; i++) {
      CompletableFuture<RecordResponse> response = record(1);
      respond(i);

      assertThat(response).isCompletedWithValue(APPLIED);
    }
  }

  @Test
  void writesWaitForTheWholeGroupInFlightAndThenLeaveTogether() {
    var _ = record(1);
    CompletableFuture<RecordResponse> second = record(1);
    var _ = record(1);
    assertThat(started).hasSize(1);

    respond(0);
    assertThat(started).hasSize(3);

    var _ = record(1);
    respond(1);
    assertThat(second).isCompletedWithValue(APPLIED);
    assertThat(started).hasSize(3);
    respond(2);
    assertThat(started).hasSize(4);
  }

  @Test
  void aStalledRangeDelaysOtherWritesOnlyBriefly() {
    var _ = record(1);
    var _ = record(1);

    executor.advance(WriteQueue.MAX_WAIT);

    assertThat(started).hasSize(2);
  }

  @Test
  void aLargeRequestJoinsNoGroup() {
    var _ = record(1);
    var _ = record(21);

    assertThat(started).hasSize(2);
  }

  @Test
  void anInvalidRequestFailsAlone() {
    var _ = record(1);
    CompletableFuture<RecordResponse> invalid = record(0);
    CompletableFuture<RecordResponse> valid = record(1);
    respond(0);
    respond(1);

    assertThatThrownBy(invalid::join).hasCauseInstanceOf(IllegalArgumentException.class);
    assertThat(valid).isCompletedWithValue(APPLIED);
    var _ = record(1);
    assertThat(started).hasSize(3);
  }

  @Test
  void aFullQueueRejectsAWrite() {
    for (int i = 0; i <= MAX_WAITING; i++) {
      var _ = record(1);
    }

    assertThatThrownBy(() -> record(1))
        .extracting(failure -> Status.fromThrowable(failure).getCode())
        .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
  }
}
