package org.tallyring.systemtests.driver;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.testkit.Waits;

/** A raw RecordStream with its own producer session, for batches that no client would send. */
public final class BatchStream implements AutoCloseable {

  private static final long TIMEOUT_SECONDS = Waits.TIMEOUT.toSeconds();

  private final ByteString session;
  private final BlockingQueue<Object> results = new LinkedBlockingQueue<>();
  private final StreamObserver<RecordStreamRequest> requests;

  /** Opens a stream to a server. */
  public BatchStream(ClusterApi api) {
    byte[] id = new byte[16];
    ThreadLocalRandom.current().nextBytes(id);
    session = ByteString.copyFrom(id);
    requests =
        api.streams()
            .recordStream(
                new StreamObserver<>() {
                  @Override
                  public void onNext(RecordStreamResponse result) {
                    results.add(result);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    results.add(failure);
                  }

                  @Override
                  public void onCompleted() {
                    results.add(new IllegalStateException("stream: completed by the server"));
                  }
                });
  }

  /** Sends a batch in this stream's session and waits for the response. */
  public RecordStreamResponse send(RecordBatch batch) {
    return send(session, batch);
  }

  /** Sends a batch in the given session and waits for the response. */
  public RecordStreamResponse send(ByteString sessionId, RecordBatch batch) {
    Object result = sendForAny(sessionId, batch);
    if (result instanceof RecordStreamResponse response) {
      return response;
    }
    throw new AssertionError("stream: ended (expected: an answer)", (Throwable) result);
  }

  /** Sends a batch that must fail the stream, and returns the failure. */
  public Throwable sendForFailure(RecordBatch batch) {
    Object result = sendForAny(session, batch);
    if (result instanceof Throwable failure) {
      return failure;
    }
    throw new AssertionError("answer: " + result + " (expected: the end of the stream)");
  }

  private Object sendForAny(ByteString sessionId, RecordBatch batch) {
    requests.onNext(
        RecordStreamRequest.newBuilder().setSessionId(sessionId).setBatch(batch).build());
    try {
      Object result = results.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (result == null) {
        throw new AssertionError("stream: no answer within " + TIMEOUT_SECONDS + " s");
      }
      return result;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }

  @Override
  public void close() {
    requests.onCompleted();
  }
}
