package org.tallyring.aggregator.web;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.proto.v1.QueryResponse;

/**
 * Sends server-sent events to one client: {@code ranking} on each change, {@code label} every
 * second without a change, and {@code failure} while the query fails. A slow client skips
 * intermediate rankings and gets the latest once it has consumed the previous event.
 */
final class TopKStream implements QueryWatches.Watcher {

  private static final long LABEL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Non-retryable errors, which close the stream. */
  private static final Set<Status.Code> PERMANENT_ERRORS =
      Set.of(
          Status.Code.INVALID_ARGUMENT,
          Status.Code.NOT_FOUND,
          Status.Code.FAILED_PRECONDITION,
          Status.Code.OUT_OF_RANGE);

  private final ServerSentEvents response;
  private final Function<QueryResponse, RankingEvent> events;
  private String sentId;
  private long sentAtNanos;

  /** Whether the last event has not been consumed yet. */
  private boolean inFlight;

  /**
   * Creates a stream.
   *
   * @param events encodes a result
   * @param knownId the id of the ranking that the client already has; empty if it has none
   */
  TopKStream(
      ServerSentEvents response, Function<QueryResponse, RankingEvent> events, String knownId) {
    this.response = response;
    this.events = events;
    this.sentId = knownId;
    this.sentAtNanos = System.nanoTime() - LABEL_INTERVAL_NANOS;
  }

  @Override
  public synchronized void onResult(QueryResponse result) {
    if (inFlight) {
      return;
    }
    RankingEvent event = events.apply(result);
    if (!event.id().equals(sentId)) {
      sentId = event.id();
      send(event.ranking());
    } else if (isLabelDue()) {
      send(event.label());
    }
  }

  @Override
  public synchronized void failed(Throwable failure) {
    boolean permanent = PERMANENT_ERRORS.contains(Status.fromThrowable(failure).getCode());
    if (permanent || (!inFlight && isLabelDue())) {
      // Resend the ranking after a failure, even if it is unchanged.
      sentId = "";
      send(RankingEvent.failure(failure));
    }
    if (permanent) {
      response.close();
    }
  }

  private boolean isLabelDue() {
    return System.nanoTime() - sentAtNanos >= LABEL_INTERVAL_NANOS;
  }

  private void send(ByteString event) {
    sentAtNanos = System.nanoTime();
    inFlight = true;
    response.write(event.toByteArray(), this::onConsumed);
  }

  private synchronized void onConsumed() {
    inFlight = false;
  }
}
