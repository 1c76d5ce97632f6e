package org.tallyring.aggregator.web;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponseWriter;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.tallyring.aggregator.answer.QueryWatches;
import org.tallyring.proto.v1.QueryResponse;

/**
 * The events that one reader is sent: {@code ranking} whenever it has changed, {@code label} each
 * second that it has not, and {@code failure} while there is no answer. A reader that is slow gets
 * the newest ranking when it has taken what it was sent, and none of those in between.
 */
final class TopKStream implements QueryWatches.Watcher {

  private static final long LABEL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** What does not get better by waiting. */
  private static final Set<Status.Code> FINAL =
      Set.of(
          Status.Code.INVALID_ARGUMENT,
          Status.Code.NOT_FOUND,
          Status.Code.FAILED_PRECONDITION,
          Status.Code.OUT_OF_RANGE);

  private final HttpResponseWriter response;
  private final Function<QueryResponse, RankingEvent> events;
  private String sentId;
  private long sentAtNanos;

  /** What was sent is still on its way. */
  private boolean underWay;

  /**
   * Nothing is sent yet.
   *
   * @param events writes an answer down
   * @param knownId the id of the ranking that the reader has; empty if it has none
   */
  TopKStream(
      HttpResponseWriter response, Function<QueryResponse, RankingEvent> events, String knownId) {
    this.response = response;
    this.events = events;
    this.sentId = knownId;
    this.sentAtNanos = System.nanoTime() - LABEL_NANOS;
  }

  @Override
  public synchronized void answered(QueryResponse answer) {
    if (underWay) {
      return;
    }
    RankingEvent event = events.apply(answer);
    if (!event.id().equals(sentId)) {
      sentId = event.id();
      send(event.ranking());
    } else if (isLabelDue()) {
      send(event.label());
    }
  }

  @Override
  public synchronized void failed(Throwable failure) {
    boolean isFinal = FINAL.contains(Status.fromThrowable(failure).getCode());
    if (isFinal || (!underWay && isLabelDue())) {
      // Whatever comes after it is news.
      sentId = "";
      send(RankingEvent.failure(failure));
    }
    if (isFinal) {
      response.close();
    }
  }

  private boolean isLabelDue() {
    return System.nanoTime() - sentAtNanos >= LABEL_NANOS;
  }

  private void send(HttpData event) {
    sentAtNanos = System.nanoTime();
    underWay = true;
    if (response.tryWrite(event)) {
      response.whenConsumed().thenRun(this::arrived);
    }
  }

  private synchronized void arrived() {
    underWay = false;
  }
}
