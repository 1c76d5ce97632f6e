package org.tallyring.transport.round;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ReadOutcome;
import org.tallyring.proto.v1.ReadRoundRequest;
import org.tallyring.proto.v1.ReadRoundResponse;
import org.tallyring.proto.v1.ReadRoundServiceGrpc;
import org.tallyring.transport.call.DirectMethods;
import org.tallyring.transport.call.Tasks;

/** Serves rounds of reads with the methods of a shard or an aggregator. Never blocks. */
public final class ReadRoundService extends ReadRoundServiceGrpc.ReadRoundServiceImplBase {
  private static final long DEFAULT_TIMEOUT_SECONDS = 10;

  /** How long an outcome waits for the others of its round. */
  static final Duration MAX_DELAY = Duration.ofMillis(5);

  private final DirectMethods methods;
  private final BiConsumer<MethodDescriptor<?, ?>, Object> authorize;
  private final Supplier<Scheduler> writers;

  /**
   * Creates the service.
   *
   * @param authorize takes a method and a request, and throws if the caller may not make that call
   * @param writers chooses, on the thread of a call, where its messages are written in order
   */
  public ReadRoundService(
      DirectMethods methods,
      BiConsumer<MethodDescriptor<?, ?>, Object> authorize,
      Supplier<Scheduler> writers) {
    this.methods = methods;
    this.authorize = authorize;
    this.writers = writers;
  }

  @Override
  public void readRound(ReadRoundRequest round, StreamObserver<ReadRoundResponse> call) {
    Tasks.run(
        () -> serve(methodOf(round), round, (ServerCallStreamObserver<ReadRoundResponse>) call),
        rejected -> call.onError(Errors.fromProto(Errors.toProto(rejected))));
  }

  private MethodDescriptor<?, ?> methodOf(ReadRoundRequest round) {
    if (round.getRequestsCount() < 1 || round.getRequestsCount() > Rounds.MAX_CALLS) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "requests",
          round.getRequestsCount(),
          "1.." + Rounds.MAX_CALLS);
    }
    return methods
        .named(round.getMethod())
        .orElseThrow(() ->
            Errors.of(
                Status.Code.UNIMPLEMENTED,
                ErrorReason.ERROR_REASON_BAD_PARAMETER,
                "method: " + round.getMethod() + " (expected: a read that this server has)"));
  }

  private <Q, R> void serve(
      MethodDescriptor<Q, R> method,
      ReadRoundRequest round,
      ServerCallStreamObserver<ReadRoundResponse> call) {
    List<Q> requests = round.getRequestsList().stream().map(read -> admit(method, read)).toList();
    DirectMethods.Handler<Q, R> handler = Objects.requireNonNull(methods.find(method));
    Deadline deadline =
        Objects.requireNonNullElseGet(
            Context.current().getDeadline(),
            () -> Deadline.after(DEFAULT_TIMEOUT_SECONDS, TimeUnit.SECONDS));
    List<CompletableFuture<R>> reads = new ArrayList<>();
    call.setOnCancelHandler(() -> reads.forEach(read -> read.cancel(false)));
    for (Q request : requests) {
      Tasks.run(
          () -> reads.add(handler.start(request, deadline, call::isCancelled)),
          rejected -> reads.add(CompletableFuture.failedFuture(rejected)));
    }
    new Outcomes(call, writers.get(), reads.size()).sendAll(reads);
  }

  private <Q> Q admit(MethodDescriptor<Q, ?> method, ByteString encoded) {
    try {
      Q request = SmallReads.decode(method.getRequestMarshaller(), encoded);
      if (SmallReads.isSmall(request)) {
        authorize.accept(method, request);
        return request;
      }
    } catch (InvalidProtocolBufferException malformed) {
      // It gets the same error as any other request that does not belong here.
    }
    throw Errors.invalid(
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        "requests",
        "a round takes only counts of a few keys and single ranks. Call "
            + method.getBareMethodName()
            + " for other requests");
  }

  /**
   * Sends the outcomes of a round in one message, unless some reads are much slower than others.
   */
  private static final class Outcomes {
    private final ServerCallStreamObserver<ReadRoundResponse> call;
    private final Scheduler writer;
    private ReadRoundResponse.Builder unsent = ReadRoundResponse.newBuilder();
    private int unfinished;
    private boolean started;

    Outcomes(ServerCallStreamObserver<ReadRoundResponse> call, Scheduler writer, int reads) {
      this.call = call;
      this.writer = writer;
      unfinished = reads;
    }

    <R> void sendAll(List<CompletableFuture<R>> reads) {
      for (int i = 0; i < reads.size(); i++) {
        ReadOutcome.Builder outcome = ReadOutcome.newBuilder().setIndex(i);
        var _ = reads.get(i).whenComplete((result, failure) -> add(outcome, result, failure));
      }
      synchronized (this) {
        started = true;
        if (unsent.getOutcomesCount() > 0) {
          writer.schedule(this::flush, MAX_DELAY);
        }
      }
    }

    private void add(
        ReadOutcome.Builder outcome, @Nullable Object response, @Nullable Throwable failure) {
      if (failure == null) {
        outcome.setResponse(((MessageLite) Objects.requireNonNull(response)).toByteString());
      } else {
        Tasks.logIfUnexpected(failure);
        outcome.setError(Errors.toProto(failure));
      }
      synchronized (this) {
        unsent.addOutcomes(outcome);
        if (--unfinished == 0) {
          flush();
          writer.execute(call::onCompleted);
        } else if (started && unsent.getOutcomesCount() == 1) {
          writer.schedule(this::flush, MAX_DELAY);
        }
      }
    }

    private synchronized void flush() {
      if (unsent.getOutcomesCount() > 0) {
        ReadRoundResponse response = unsent.build();
        unsent = ReadRoundResponse.newBuilder();
        writer.execute(() -> call.onNext(response));
      }
    }
  }
}
