package org.tallyring.client.fake;

import com.google.protobuf.Any;
import com.google.rpc.BadRequest;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.tallyring.client.fake.FakeLedger.Row;
import org.tallyring.client.fake.FakeLedger.Verdict;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.error.LoadShedding;
import org.tallyring.proto.recording.BatchExpander;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetSeriesResponse;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.KeyCount;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.proto.v1.SeriesPoint;
import org.tallyring.proto.v1.SourcePosition;

/**
 * The counter service of a {@link FakeCluster} shard. It rejects keys that start with "bad", the
 * metric "unknown", and batches for ranges that it does not own. It then deduplicates by sequence
 * number and by event id. Event ids never expire.
 */
final class FakeCounterService extends CounterServiceGrpc.CounterServiceImplBase {

  private static final com.google.rpc.Status SHED =
      Errors.toProto(LoadShedding.error("shed by the test", Duration.ofMillis(50)));

  private final FakeCluster cluster;
  private final int shard;

  FakeCounterService(FakeCluster cluster, int shard) {
    this.cluster = cluster;
    this.shard = shard;
  }

  @Override
  public StreamObserver<RecordStreamRequest> recordStream(
      StreamObserver<RecordStreamResponse> responses) {
    ServerCallStreamObserver<RecordStreamResponse> call =
        (ServerCallStreamObserver<RecordStreamResponse>) responses;
    cluster.opened(shard, responses);
    call.setOnCancelHandler(() -> cluster.ended(shard, responses));
    return new StreamObserver<>() {
      private final int restores = cluster.restores;
      private long earliest = cluster.loop.nanoTime();

      @Override
      public void onNext(RecordStreamRequest request) {
        receive(request.toBuilder().clearTogether().build());
        request.getTogetherList().forEach(this::receive);
      }

      private void receive(RecordStreamRequest request) {
        cluster.received(shard);
        if (cluster.isPaused(shard)) {
          return;
        }
        // The batches of a stream are processed in order, regardless of their delays.
        earliest = Math.max(earliest, cluster.loop.nanoTime() + cluster.delays.get().toNanos());
        cluster.loop.schedule(
            () -> {
              if (restores == cluster.restores) {
                handle(request, responses);
              }
            },
            Duration.ofNanos(earliest - cluster.loop.nanoTime()));
      }

      @Override
      public void onError(Throwable failure) {
        cluster.ended(shard, responses);
      }

      @Override
      public void onCompleted() {
        if (cluster.ended(shard, responses)) {
          responses.onCompleted();
        }
      }
    };
  }

  @Override
  public void getSourcePositions(
      GetSourcePositionsRequest request, StreamObserver<GetSourcePositionsResponse> reply) {
    GetSourcePositionsResponse.Builder response =
        GetSourcePositionsResponse.newBuilder().setRangesIncluded(cluster.rangeCount());
    for (int range = 0; range < cluster.rangeCount(); range++) {
      int rangeId = range;
      cluster
          .ledger(range)
          .positions(request.getSource())
          .forEach((part, position) ->
              response.addPositions(
                  SourcePosition.newBuilder()
                      .setPart(part)
                      .setRangeId(rangeId)
                      .setPosition(position)));
    }
    reply.onNext(response.build());
    reply.onCompleted();
  }

  /** The client sends only the reads of quotas this way. */
  @Override
  public void record(RecordRequest request, StreamObserver<RecordResponse> reply) {
    if (cluster.shedsReads) {
      cluster.shedReads.incrementAndGet();
      reply.onError(Errors.fromProto(SHED));
    } else {
      super.record(request, reply);
    }
  }

  @Override
  public void getCounts(GetCountsRequest request, StreamObserver<GetCountsResponse> reply) {
    cluster.received(shard);
    if (cluster.shedsReads) {
      cluster.shedReads.incrementAndGet();
      reply.onError(Errors.fromProto(SHED));
      return;
    }
    GetCountsResponse.Builder response =
        GetCountsResponse.newBuilder()
            .setLabel(
                AnswerLabel.newBuilder()
                    .setWindow(request.getWindow().getWindow())
                    .setExact(true)
                    .setRangesTotal(1)
                    .setRangesIncluded(1));
    List<Row> rows = cluster.rows();
    request
        .getKeysList()
        .forEach(key ->
            response.addCounts(
                KeyCount.newBuilder()
                    .setKey(key)
                    .setCount(
                        rows.stream()
                            .filter(row -> row.metric().equals(request.getMetric()))
                            .filter(row -> row.key().equals(key.toStringUtf8()))
                            .mapToLong(Row::delta)
                            .sum())));
    reply.onNext(response.build());
    reply.onCompleted();
  }

  /** Returns one point at the start, with the whole count, and an empty one at the end. */
  @Override
  public void getSeries(GetSeriesRequest request, StreamObserver<GetSeriesResponse> reply) {
    long count =
        cluster.rows().stream()
            .filter(row -> row.metric().equals(request.getMetric()))
            .filter(row -> row.key().equals(request.getKey().toStringUtf8()))
            .mapToLong(Row::delta)
            .sum();
    reply.onNext(
        GetSeriesResponse.newBuilder()
            .setLabel(AnswerLabel.newBuilder().setWindow(request.getStep()).setExact(true))
            .addPoints(
                SeriesPoint.newBuilder().setStartTime(request.getStartTime()).setCount(count))
            .addPoints(SeriesPoint.newBuilder().setStartTime(request.getEndTime()))
            .build());
    reply.onCompleted();
  }

  private void handle(RecordStreamRequest request, StreamObserver<RecordStreamResponse> responses) {
    synchronized (cluster) {
      // A shard still processes the batches that it received before its stream broke.
      Fault fault = cluster.faults.apply(request);
      RecordStreamResponse response =
          switch (fault) {
            case NONE, CUT_AFTER, ANSWER_LOST -> process(request);
            case OVERLOADED ->
                rejected(
                    request, Status.Code.RESOURCE_EXHAUSTED, ErrorReason.ERROR_REASON_OVERLOADED);
            case SHED -> reply(request, Outcome.OUTCOME_REFUSED).setError(SHED).build();
            case IN_HANDOFF ->
                reply(request, Outcome.OUTCOME_REFUSED)
                    .setError(
                        Errors.toProto(
                            Errors.retryable(
                                Status.Code.UNAVAILABLE,
                                ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF,
                                "refused by the test",
                                Duration.ofMillis(50))))
                    .build();
            case IN_DOUBT_APPLIED -> {
              RecordStreamResponse real = process(request);
              yield real.getOutcome() == Outcome.OUTCOME_APPLIED ? inDoubt(request) : real;
            }
            case IN_DOUBT_LOST -> inDoubt(request);
            case CUT_BEFORE, CUT_AND_LATE -> RecordStreamResponse.getDefaultInstance();
          };
      switch (fault) {
        case CUT_BEFORE, CUT_AFTER -> cluster.cut(shard);
        case CUT_AND_LATE -> {
          cluster.cut(shard);
          cluster.loop.schedule(() -> process(request), Duration.ofMillis(300));
        }
        case ANSWER_LOST -> {}
        default -> {
          if (cluster.isOpen(shard, responses)) {
            responses.onNext(response);
            trackFirstAck(response);
          }
        }
      }
    }
  }

  private void trackFirstAck(RecordStreamResponse response) {
    boolean settled =
        response.getOutcome() == Outcome.OUTCOME_APPLIED
            || response.getOutcome() == Outcome.OUTCOME_DUPLICATE;
    if (settled && response.getSequence() == 1) {
      cluster
          .ledger(response.getRangeId())
          .firstAcked(response.getSessionId(), cluster.loop.nanoTime());
    }
  }

  private RecordStreamResponse process(RecordStreamRequest request) {
    synchronized (cluster) {
      RecordBatch batch = BatchExpander.of(request.getBatch());
      if (!cluster.owns(shard, batch.getRangeId())) {
        Map<String, String> metadata =
            cluster.hints ? cluster.ownerOf(batch.getRangeId()) : Map.of();
        return reply(request, Outcome.OUTCOME_REFUSED)
            .setError(
                Errors.toProto(
                    Errors.of(
                        Status.Code.ABORTED,
                        ErrorReason.ERROR_REASON_NOT_OWNER,
                        "not the owner",
                        metadata)))
            .build();
      }
      FakeLedger ledger = cluster.ledger(batch.getRangeId());
      if (ledger.check(request.getSessionId(), batch.getSequence()) == Verdict.APPLIED) {
        if (batch.getMetricsList().contains("unknown")) {
          return rejected(
              request, Status.Code.NOT_FOUND, ErrorReason.ERROR_REASON_METRIC_NOT_FOUND);
        }
        if (batch.getKeys().toStringUtf8().equals("no-room")) {
          return rejected(
              request, Status.Code.RESOURCE_EXHAUSTED, ErrorReason.ERROR_REASON_TOO_MANY_KEYS);
        }
        if (batch.getSourcePartsList().stream().anyMatch(ledger::lacksCountedPosition)) {
          return rejected(request, Status.Code.ABORTED, ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT);
        }
        RecordStreamResponse invalid = invalidRows(request);
        if (invalid.getInvalidRowsCount() > 0) {
          return invalid;
        }
        if (!ledger.conflicts(batch).isEmpty()) {
          return rejected(
                  request, Status.Code.ALREADY_EXISTS, ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT)
              .toBuilder()
              .addAllInvalidRows(ledger.conflicts(batch))
              .build();
        }
      }
      List<Integer> duplicateRows = ledger.duplicateRows(batch);
      return switch (ledger.apply(request.getSessionId(), batch)) {
        case APPLIED -> {
          RecordStreamResponse.Builder applied =
              reply(request, Outcome.OUTCOME_APPLIED).addAllDuplicateRows(duplicateRows);
          if (batch.getQuotasCount() > 0) {
            applied.setResults(cluster.decisions.apply(batch));
          }
          yield applied.build();
        }
        case DUPLICATE -> reply(request, Outcome.OUTCOME_DUPLICATE).build();
        case GAP ->
            rejected(
                request, Status.Code.FAILED_PRECONDITION, ErrorReason.ERROR_REASON_SEQUENCE_GAP);
        case EXPIRED ->
            rejected(
                request, Status.Code.FAILED_PRECONDITION, ErrorReason.ERROR_REASON_SESSION_EXPIRED);
      };
    }
  }

  private static RecordStreamResponse invalidRows(RecordStreamRequest request) {
    RecordStreamResponse.Builder reply = reply(request, Outcome.OUTCOME_REFUSED);
    BadRequest.Builder violations = BadRequest.newBuilder();
    List<Row> rows = FakeLedger.rows(request.getBatch());
    for (int i = 0; i < rows.size(); i++) {
      if (rows.get(i).key().startsWith("bad")) {
        reply.addInvalidRows(i);
        violations.addFieldViolations(
            BadRequest.FieldViolation.newBuilder()
                .setField("rows[" + i + "].key")
                .setDescription("key: " + rows.get(i).key() + " (expected: a good one)"));
      }
    }
    return reply
        .setError(
            Errors.toProto(
                    Errors.of(
                        Status.Code.INVALID_ARGUMENT,
                        ErrorReason.ERROR_REASON_BAD_KEY,
                        "some rows are not valid"))
                .toBuilder()
                .addDetails(Any.pack(violations.build())))
        .build();
  }

  private static RecordStreamResponse inDoubt(RecordStreamRequest request) {
    return reply(request, Outcome.OUTCOME_IN_DOUBT)
        .setError(
            Errors.toProto(
                Errors.of(Status.Code.UNAVAILABLE, ErrorReason.ERROR_REASON_IN_DOUBT, "in doubt")))
        .build();
  }

  private static RecordStreamResponse rejected(
      RecordStreamRequest request, Status.Code code, ErrorReason reason) {
    return reply(request, Outcome.OUTCOME_REFUSED)
        .setError(Errors.toProto(Errors.of(code, reason, "refused by the test")))
        .build();
  }

  private static RecordStreamResponse.Builder reply(RecordStreamRequest request, Outcome outcome) {
    return RecordStreamResponse.newBuilder()
        .setSessionId(request.getSessionId())
        .setRangeId(request.getBatch().getRangeId())
        .setSequence(request.getBatch().getSequence())
        .setOutcome(outcome);
  }
}
