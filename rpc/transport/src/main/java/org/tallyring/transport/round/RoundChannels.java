package org.tallyring.transport.round;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ReadRoundRequest;
import org.tallyring.proto.v1.ReadRoundResponse;
import org.tallyring.proto.v1.ReadRoundServiceGrpc;

/**
 * Sends concurrent {@linkplain SmallReads small reads} of one method to a server in one call. To
 * its caller, each read remains a call with its own deadline, response and error. A lone read is an
 * ordinary call. Thread-safe.
 */
public final class RoundChannels {
  private static final String COUNTS = "GetCounts";
  private static final String SCAN = "Scan";
  private static final Set<String> METHODS = Set.of(COUNTS, "GetRank", "Query", SCAN);

  /** How long reads go alone after a server or a proxy has rejected a round. */
  static final Duration SUSPENSION = Duration.ofSeconds(10);

  /** Reads that were started together expire together, and so need no timers of their own. */
  private static final Duration DEADLINE_TOLERANCE = Duration.ofMillis(20);

  /** A timer keeps its read and that read's round on the heap, even after they have ended. */
  static final Duration MAX_TIMER = Duration.ofSeconds(1);

  /** A round that ends with one of these has failed as the call of each read would have. */
  private static final Set<Status.Code> SHARED_FAILURES =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.CANCELLED);

  private record Route(String address, String method) {}

  private record Read(Route route, RoundMember<?, ?> call) {}

  private final Scheduler scheduler;
  private final Rounds<String, Read> rounds;
  private final Set<Route> suspended = ConcurrentHashMap.newKeySet();

  /** See {@link Rounds#Rounds}. */
  public RoundChannels(Scheduler scheduler) {
    this.scheduler = scheduler;
    rounds = new Rounds<>(scheduler, this::start);
  }

  /** Wraps the channel to an address. Only reads with a deadline are combined. */
  public Channel combining(String address, Channel channel) {
    return new Channel() {
      @Override
      public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        Route route = new Route(address, method.getFullMethodName());
        return options.getDeadline() != null
                && METHODS.contains(String.valueOf(method.getBareMethodName()))
                && (suspended.isEmpty() || !suspended.contains(route))
            ? new RoundMember<>(
                channel, method, options, read -> rounds.add(route.method(), new Read(route, read)))
            : channel.newCall(method, options);
      }

      @Override
      public String authority() {
        return channel.authority();
      }
    };
  }

  /**
   * The calls to all servers leave together. With a queue for each server, most callers would
   * arrive just after their round has left, and the rounds would be half as large.
   */
  private CompletableFuture<?> start(String method, List<Read> reads) {
    Map<Route, List<RoundMember<?, ?>>> byServer = new HashMap<>();
    for (Read read : reads) {
      byServer.computeIfAbsent(read.route(), absent -> new ArrayList<>()).add(read.call());
    }
    List<CompletableFuture<?>> calls = new ArrayList<>();
    byServer.forEach((route, own) ->
        calls.add(own.size() == 1 ? own.get(0).goAlone() : new Round(route, own).start()));
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new));
  }

  private void expireAfter(RoundMember<?, ?> read, Duration time) {
    if (time.compareTo(MAX_TIMER) <= 0) {
      scheduler.schedule(read::expire, time);
    } else if (!read.hasEnded()) {
      scheduler.schedule(() -> expireAfter(read, time.minus(MAX_TIMER)), MAX_TIMER);
    }
  }

  /** The call that carries several reads. */
  private final class Round extends ClientCall.Listener<ReadRoundResponse> {
    private final Route route;
    private final List<RoundMember<?, ?>> reads;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    Round(Route route, List<RoundMember<?, ?>> reads) {
      this.route = route;
      this.reads = reads;
    }

    CompletableFuture<?> start() {
      Deadline latest =
          reads.stream().map(RoundMember::deadline).max(Deadline::compareTo).orElseThrow();
      Deadline early = latest.offset(-DEADLINE_TOLERANCE.toNanos(), TimeUnit.NANOSECONDS);
      RoundMember<?, ?> newest = reads.get(reads.size() - 1);
      CallOptions options = newest.options.withDeadline(latest);
      ReadRoundRequest.Builder request = ReadRoundRequest.newBuilder().setMethod(route.method());
      for (RoundMember<?, ?> read : reads) {
        request.addRequests(read.encodedRequest());
        if (read != newest) {
          for (ClientStreamTracer.Factory tracer : read.options.getStreamTracerFactories()) {
            options = options.withStreamTracerFactory(tracer);
          }
        }
        if (read.deadline().isBefore(early)) {
          expireAfter(read, Duration.ofNanos(read.deadline().timeRemaining(TimeUnit.NANOSECONDS)));
        }
      }
      ClientCall<ReadRoundRequest, ReadRoundResponse> call =
          RoundMember.call(
              newest.channel,
              ReadRoundServiceGrpc.getReadRoundMethod(),
              options,
              request.build(),
              this);
      AtomicInteger wanted = new AtomicInteger(reads.size());
      Runnable leave =
          () -> {
            if (wanted.decrementAndGet() == 0) {
              call.cancel("every caller has left", null);
            }
          };
      reads.forEach(read -> read.onCancel(leave));
      return ended;
    }

    /**
     * Lets the next round leave, even if some reads are much slower than the others. A round of
     * counts is cheap, so it leaves first, and the server works on it while these callers are
     * woken. A round of ranks visits every range, so it waits for those of the callers that return
     * at once.
     */
    @Override
    public void onMessage(ReadRoundResponse response) {
      if (route.method().endsWith(COUNTS)) {
        ended.complete(null);
      }
      scheduler.execute(() -> {
        response.getOutcomesList().forEach(each -> reads.get(each.getIndex()).end(each));
        scheduler.execute(() -> ended.complete(null));
      });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      scheduler.execute(() -> endRemaining(status, trailers));
    }

    private void endRemaining(Status status, Metadata trailers) {
      // An overloaded server must not get more calls, but a lone scan is exempt from its limit.
      boolean shared =
          SHARED_FAILURES.contains(status.getCode())
              || (!route.method().endsWith(SCAN)
                  && Errors.reasonOf(status.asRuntimeException(trailers))
                      == ErrorReason.ERROR_REASON_OVERLOADED);
      if (!status.isOk() && !shared && suspended.add(route)) {
        scheduler.schedule(() -> suspended.remove(route), SUSPENSION);
      }
      scheduler.execute(() -> ended.complete(null));
      for (RoundMember<?, ?> read : reads) {
        if (shared) {
          read.fail(status, trailers);
        } else {
          var _ = read.goAlone();
        }
      }
    }
  }
}
