package org.tallyring.shardserver.grpc.record;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.access.AuthorizationContext;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.grpc.peer.Calls;
import org.tallyring.shardserver.loop.Loop;

/**
 * One producer's stream.
 *
 * <p><b>Flow control.</b> The stream asks the transport for as many more messages as are answered,
 * so at most {@value #UNANSWERED} messages of a stream are inside the shard; a slow disk stops the
 * producer through HTTP/2, not through memory. Answers are small and bounded by the same number, so
 * they are not held back when the producer reads slowly.
 *
 * <p><b>Together.</b> A message may hold batches of many ranges. So may an answer: what the loops
 * have to say at the end of a turn, so that none waits for a range that is in trouble.
 *
 * <p><b>Order.</b> Batches of a range held in this process queue on its loop in the order of
 * arrival. Batches that must be forwarded, or whose namespace must be looked up first, go one at a
 * time per range, since calls between shards and look-ups could overtake each other.
 */
public final class RecordStreamHandler implements StreamObserver<EncodedStreamRequest> {

  private static final Logger log = LoggerFactory.getLogger(RecordStreamHandler.class);

  private static final int UNANSWERED = 128;

  /** To ask wakes the thread of the connection. */
  private static final int ASKED_AT_ONCE = 16;

  private final BatchRouter router;
  private final ServerCallStreamObserver<RecordStreamResponse> answers;

  /** What the producer may record into; null for everything. */
  private final @Nullable AuthorizationContext passage = AuthorizationContext.current();

  private final Map<Integer, CompletableFuture<RecordStreamResponse>> oneByOne = new HashMap<>();

  /** Answers come from the loops of several ranges, and a stream is written by one at a time. */
  private final SynchronizationContext context =
      new SynchronizationContext(
          (thread, defect) -> log.error("Unexpected error in a producer stream", defect));

  private final List<RecordStreamResponse> leaving = new ArrayList<>();
  private boolean saidTogether;
  private boolean answersTogether;
  private int unanswered;

  /** Those in whose place no others were asked for yet. */
  private int answeredMessages;

  private boolean inputEnded;
  private boolean ended;

  /** Begins to take batches. */
  public RecordStreamHandler(
      BatchRouter router, ServerCallStreamObserver<RecordStreamResponse> answers) {
    this.router = router;
    this.answers = answers;
    answers.disableAutoRequest();
    answers.setOnCancelHandler(this::end);
    answers.request(UNANSWERED);
  }

  @Override
  public void onNext(EncodedStreamRequest request) {
    int batches = 1 + request.getTogetherCount();
    AtomicInteger open = new AtomicInteger(batches);
    context.execute(
        () -> {
          unanswered += batches;
          answersTogether |= batches > 1;
        });
    Loop.together(
        request.getSerializedSize(),
        () -> {
          receive(request, open);
          request.getTogetherList().forEach(each -> receive(each, open));
        });
  }

  private void receive(EncodedStreamRequest request, AtomicInteger open) {
    send(request.getSessionId(), BatchRouter.received(request.getBatch()))
        .whenComplete(
            (response, failure) ->
                context.execute(() -> answer(response, failure, open.decrementAndGet() == 0)));
  }

  private CompletableFuture<RecordStreamResponse> send(ByteString session, ReceivedBatch batch) {
    if (passage != null) {
      try {
        passage.require(batch.namespace().isEmpty() ? Namespaces.DEFAULT : batch.namespace());
      } catch (StatusRuntimeException notPermitted) {
        return BatchRouter.refused(session, batch, notPermitted);
      }
    }
    int rangeId = batch.rangeId();
    CompletableFuture<RecordStreamResponse> before = oneByOne.get(rangeId);
    if (before != null && before.isDone()) {
      oneByOne.remove(rangeId);
      before = null;
    }
    if (before == null && router.goesStraight(batch)) {
      return router.route(session, batch);
    }
    CompletableFuture<RecordStreamResponse> after =
        before == null
            ? router.route(session, batch)
            : before.thenCompose(done -> router.route(session, batch));
    oneByOne.put(rangeId, after);
    return after;
  }

  /**
   * Answers a batch.
   *
   * @param last whether it was the last unanswered one of its message
   */
  private void answer(
      @Nullable RecordStreamResponse response, @Nullable Throwable failure, boolean last) {
    unanswered--;
    if (ended || answers.isCancelled()) {
      return;
    }
    if (failure != null || response == null) {
      ended = true;
      answers.onError(
          Calls.toStatus(failure == null ? new IllegalStateException("no response") : failure));
      return;
    }
    if (answersTogether) {
      if (leaving.isEmpty()) {
        Loop.atEndOfTurn(() -> context.execute(this::leave));
      }
      leaving.add(response);
    } else {
      answers.onNext(saidTogether ? response : response.toBuilder().setTakesTogether(true).build());
      saidTogether = true;
    }
    if (inputEnded && unanswered == 0) {
      leave();
      ended = true;
      answers.onCompleted();
    } else if (last && ++answeredMessages == ASKED_AT_ONCE) {
      answeredMessages = 0;
      answers.request(ASKED_AT_ONCE);
    }
  }

  private void leave() {
    if (leaving.isEmpty() || ended || answers.isCancelled()) {
      return;
    }
    RecordStreamResponse first = leaving.get(0);
    answers.onNext(
        leaving.size() == 1
            ? first
            : first.toBuilder().addAllTogether(leaving.subList(1, leaving.size())).build());
    leaving.clear();
  }

  @Override
  public void onError(Throwable cause) {
    end();
  }

  @Override
  public void onCompleted() {
    context.execute(
        () -> {
          inputEnded = true;
          if (unanswered == 0 && !ended) {
            ended = true;
            answers.onCompleted();
          }
        });
  }

  private void end() {
    context.execute(() -> ended = true);
  }
}
