package org.tallyring.benchmarks.aging;

import com.google.protobuf.ByteString;
import com.google.rpc.RetryInfo;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;

/**
 * Sends batches of any namespace on one stream, where the Java client would need an instance per
 * namespace. Each batch in flight has its own producer session, so a retry affects no other batch.
 * Not thread-safe.
 */
final class BatchStream {

  private static final int MESSAGE_BYTES = 1 << 16;
  private static final long RETRY_MILLIS = 100;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private record Session(ByteString id, long nextSequence) {}

  private record Sent(RecordStreamRequest request, long firstNanos) {}

  private final BlockingClientCall<RecordStreamRequest, RecordStreamResponse> call;
  private final List<ArrayDeque<Session>> freeByRange = new ArrayList<>();
  private final Map<ByteString, Sent> inFlight = new HashMap<>();
  private final List<RecordStreamRequest> unsent = new ArrayList<>();
  private final List<RecordStreamRequest> rejected = new ArrayList<>();
  private int unsentBytes;
  private long retries;

  /**
   * Opens the stream.
   *
   * @param depth the batches in flight per range
   */
  BatchStream(Channel shard, int ranges, int depth) {
    call = CounterServiceGrpc.newBlockingV2Stub(shard).withWaitForReady().recordStream();
    for (int range = 0; range < ranges; range++) {
      ArrayDeque<Session> free = new ArrayDeque<>();
      while (free.size() < depth) {
        byte[] id = new byte[16];
        ThreadLocalRandom.current().nextBytes(id);
        free.add(new Session(ByteString.copyFrom(id), 1));
      }
      freeByRange.add(free);
    }
  }

  /** Queues a batch. Blocks while its range has no free session. */
  void send(RecordBatch.Builder batch) throws IOException, InterruptedException {
    ArrayDeque<Session> free = freeByRange.get(batch.getRangeId());
    while (free.isEmpty()) {
      receive();
    }
    Session session = free.remove();
    RecordStreamRequest request =
        RecordStreamRequest.newBuilder()
            .setSessionId(session.id)
            .setBatch(batch.setSequence(session.nextSequence))
            .build();
    inFlight.put(session.id, new Sent(request, System.nanoTime()));
    queue(request);
  }

  /** Waits for all acknowledgements, ends the stream, and returns the number of retries. */
  long finish() throws IOException, InterruptedException {
    while (!inFlight.isEmpty()) {
      receive();
    }
    call.halfClose();
    return retries;
  }

  private void queue(RecordStreamRequest request) throws IOException, InterruptedException {
    unsent.add(request);
    unsentBytes += request.getSerializedSize();
    if (unsentBytes >= MESSAGE_BYTES) {
      flush();
    }
  }

  private void flush() throws IOException, InterruptedException {
    if (unsent.isEmpty()) {
      return;
    }
    try {
      call.write(
          unsent.get(0).toBuilder().addAllTogether(unsent.subList(1, unsent.size())).build(),
          TIMEOUT.toSeconds(),
          TimeUnit.SECONDS);
    } catch (StatusException | TimeoutException e) {
      throw new IOException("the server accepts no batches", e);
    }
    unsent.clear();
    unsentBytes = 0;
  }

  /** Handles at least one response. After a rejection, it drains the stream and retries. */
  private void receive() throws IOException, InterruptedException {
    flush();
    do {
      RecordStreamResponse response = read();
      handle(response);
      for (RecordStreamResponse other : response.getTogetherList()) {
        handle(other);
      }
    } while (!rejected.isEmpty() && rejected.size() < inFlight.size());
    if (!rejected.isEmpty()) {
      Thread.sleep(RETRY_MILLIS);
      for (RecordStreamRequest request : rejected) {
        queue(request);
      }
      rejected.clear();
    }
  }

  private RecordStreamResponse read() throws IOException, InterruptedException {
    try {
      return Objects.requireNonNull(
          call.read(TIMEOUT.toSeconds(), TimeUnit.SECONDS), "the server ended the stream");
    } catch (StatusException | TimeoutException e) {
      throw new IOException(inFlight.size() + " batches got no response", e);
    }
  }

  private void handle(RecordStreamResponse response) throws IOException {
    ByteString session = response.getSessionId();
    if (!response.hasError()) {
      inFlight.remove(session);
      freeByRange.get(response.getRangeId()).add(new Session(session, response.getSequence() + 1));
      return;
    }
    Sent sent = Objects.requireNonNull(inFlight.get(session));
    String error = sent.request.getBatch().getNamespace() + ": " + response.getError().getMessage();
    boolean retryable =
        response.getOutcome() == Outcome.OUTCOME_IN_DOUBT
            || response.getError().getDetailsList().stream()
                .anyMatch(any -> any.is(RetryInfo.class));
    if (!retryable || System.nanoTime() - sent.firstNanos > TIMEOUT.toNanos()) {
      throw new IOException("the server rejected a batch of " + error);
    }
    if (retries++ == 0) {
      System.err.println("retrying a batch of " + error);
    }
    rejected.add(sent.request);
  }
}
