package org.tallyring.aggregator.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.plan.QueryErrors;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.transport.call.Tasks;

/** One subscriber of a query over gRPC. */
final class ResultWatch<R> implements QueryWatches.Watcher {

  private static final long UNCHANGED_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final QueryWatches watches;
  private final QueryRequest request;
  private final ServerCallStreamObserver<R> subscriber;
  private final BiFunction<QueryResponse, Boolean, R> message;

  /** The last result sent, without its as-of times. */
  private @Nullable QueryResponse sent;

  private long sentAtNanos;
  private boolean ended;

  private ResultWatch(
      QueryWatches watches,
      QueryRequest request,
      ServerCallStreamObserver<R> subscriber,
      BiFunction<QueryResponse, Boolean, R> message) {
    this.watches = watches;
    this.request = request;
    this.subscriber = subscriber;
    this.message = message;
  }

  /**
   * Serves a call until its caller cancels it or the query fails.
   *
   * @param message converts a result, given whether it is unchanged
   */
  static <R> void start(
      Queries queries,
      QueryWatches watches,
      QueryRequest request,
      StreamObserver<R> call,
      BiFunction<QueryResponse, Boolean, R> message) {
    ResultWatch<R> watch =
        new ResultWatch<>(watches, request, (ServerCallStreamObserver<R>) call, message);
    if (RequestChecks.isPaged(request)) {
      watch.failed(QueryErrors.conflict("page_size", "a stream"));
      return;
    }
    var _ =
        queries
            .run(request, Function.identity())
            .thenAccept(watch::begin)
            .exceptionally(failure -> {
              Tasks.logIfUnexpected(failure);
              watch.failed(failure);
              return null;
            });
  }

  private void begin(QueryResponse first) {
    watches.begin(request, this);
    onResult(first);
  }

  @Override
  public synchronized void onResult(QueryResponse response) {
    if (ended || subscriber.isCancelled()) {
      watches.end(request, this);
      return;
    }
    if (!subscriber.isReady()) {
      return;
    }
    QueryResponse.Builder withoutTimes = response.toBuilder();
    withoutTimes.getLabelBuilder().clearAsOfTime();
    if (withoutTimes.hasCompared()) {
      withoutTimes.getComparedBuilder().getLabelBuilder().clearAsOfTime();
    }
    QueryResponse content = withoutTimes.build();
    boolean unchanged = content.equals(sent);
    if (unchanged && System.nanoTime() - sentAtNanos < UNCHANGED_INTERVAL_NANOS) {
      return;
    }
    sent = content;
    sentAtNanos = System.nanoTime();
    subscriber.onNext(message.apply(response, unchanged));
  }

  @Override
  public synchronized void failed(Throwable failure) {
    if (!ended && !subscriber.isCancelled()) {
      subscriber.onError(Errors.fromProto(Errors.toProto(failure)));
    }
    ended = true;
    watches.end(request, this);
  }
}
