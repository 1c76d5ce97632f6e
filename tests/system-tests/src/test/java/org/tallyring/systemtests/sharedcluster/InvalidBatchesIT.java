package org.tallyring.systemtests.sharedcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.proto.v1.RecordSummary;
import org.tallyring.systemtests.cluster.Standalone;
import org.tallyring.systemtests.driver.BatchStream;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Sends batches that no client library would send. All go to one shard, which owns some of their
 * ranges and forwards the rest. The response must be the same either way.
 */
@Tag(Tier.EXTENDED)
final class InvalidBatchesIT {

  private static final int RANGES = Standalone.RANGES;
  private static final String KEY = "sku-1";

  @RegisterExtension static final Processes processes = new Processes();

  @SuppressWarnings("NullAway.Init")
  private static Standalone cluster;

  @SuppressWarnings("NullAway.Init")
  private static ClusterApi shard;

  @BeforeAll
  static void startCluster() {
    cluster = Standalone.shared(processes);
    shard = new ClusterApi(cluster.shardAddress(1));
  }

  @AfterAll
  static void closeCluster() {
    if (cluster != null) {
      shard.close();
      cluster.close();
    }
  }

  static Stream<Arguments> malformedBatches() {
    return Stream.of(
        malformed(
            "deltas longer than keys",
            ErrorReason.ERROR_REASON_BAD_BATCH,
            batch(KEY, 1).addDeltas(1).addDeltas(1)),
        malformed(
            "times longer than keys",
            ErrorReason.ERROR_REASON_BAD_BATCH,
            batch(KEY, 1).addTimeOffsetsMillis(0).addTimeOffsetsMillis(0)),
        malformed(
            "metric indexes longer than keys",
            ErrorReason.ERROR_REASON_BAD_BATCH,
            batch(KEY, 1).addMetricIndexes(0).addMetricIndexes(0)),
        malformed(
            "a metric index that points outside",
            ErrorReason.ERROR_REASON_BAD_BATCH,
            batch(KEY, 1).addMetricIndexes(1)),
        malformed(
            "key lengths that do not add up",
            ErrorReason.ERROR_REASON_BAD_BATCH,
            batch(KEY, 1).setKeyLengths(0, KEY.length() + 1)),
        malformed(
            "a key length of nearly 2^32",
            ErrorReason.ERROR_REASON_BAD_BATCH,
            batch(KEY, 1).setKeyLengths(0, -1)),
        malformed("no metrics", ErrorReason.ERROR_REASON_BAD_BATCH, batch(KEY, 1).clearMetrics()),
        malformed(
            "no rows",
            ErrorReason.ERROR_REASON_BAD_SIZE,
            batch(KEY, 1).clearKeys().clearKeyLengths()),
        malformed("sequence 0", ErrorReason.ERROR_REASON_BAD_SESSION, batch(KEY, 0)));
  }

  private static Arguments malformed(
      String description, ErrorReason reason, RecordBatch.Builder batch) {
    return arguments(description, reason, batch.build());
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("malformedBatches")
  void rejectsAMalformedBatchWithoutConsumingItsSequence(
      String description, ErrorReason reason, RecordBatch batch) {
    assertRejectedThenValidBatchApplied(batch, Code.INVALID_ARGUMENT, reason);
  }

  static Stream<Arguments> batchesWithABadRow() {
    long tooLate = Instant.now().plus(Duration.ofMinutes(6)).toEpochMilli();
    return Stream.of(
        malformed("an empty key", ErrorReason.ERROR_REASON_BAD_KEY, batch("", 1)),
        malformed(
            "a key of 2049 bytes", ErrorReason.ERROR_REASON_BAD_KEY, batch("k".repeat(2049), 1)),
        malformed("a control character", ErrorReason.ERROR_REASON_BAD_KEY, batch("a\nb", 1)),
        malformed(
            "a key that is not UTF-8",
            ErrorReason.ERROR_REASON_BAD_KEY,
            batch(new byte[] {(byte) 0xFF, (byte) 0xFE}, 1)),
        malformed("delta 0", ErrorReason.ERROR_REASON_BAD_DELTA, batch(KEY, 1).addDeltas(0)),
        malformed(
            "a time 6 minutes ahead",
            ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
            batch(KEY, 1).setBaseTimeMillis(tooLate)),
        malformed(
            "a time that overflows",
            ErrorReason.ERROR_REASON_BAD_EVENT_TIME,
            batch(KEY, 1).setBaseTimeMillis(Long.MAX_VALUE).addTimeOffsetsMillis(1)),
        malformed(
            "a key of another range",
            ErrorReason.ERROR_REASON_KEY_NOT_IN_RANGE,
            batch(KEY, 1).setRangeId((rangeOf(KEY) + 1) % RANGES)));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("batchesWithABadRow")
  void reportsAnInvalidRowWithoutConsumingTheSequence(
      String description, ErrorReason reason, RecordBatch batch) {
    RecordStreamResponse rejected =
        assertRejectedThenValidBatchApplied(batch, Code.INVALID_ARGUMENT, reason);
    assertThat(rejected.getInvalidRowsList()).containsExactly(0);
    assertThat(rejected.getInvalidRowReasonsList()).containsExactly(reason);
  }

  /** Needs real connections, because gRPC limits an error's metadata to 8 KiB. */
  @Test
  void aLargeFailedCallReportsItsCountedRowsSoTheRestCanBeRetried() throws Exception {
    ClusterApi api = cluster.api();
    Increment known =
        Increment.newBuilder()
            .setKey(ByteString.copyFromUtf8("mail"))
            .setMetric("clicks")
            .setEventId(ByteString.copyFromUtf8("event"))
            .build();
    api.counters().record(RecordRequest.newBuilder().addIncrements(known).build());
    RecordRequest.Builder request = RecordRequest.newBuilder();
    for (int i = 0; i < 5_000; i++) {
      ByteString key = ByteString.copyFromUtf8("part-" + i % 500);
      request
          .addIncrements(Increment.newBuilder().setKey(key).setMetric("clicks"))
          .addIncrements(known.toBuilder().setDelta(2 + i));
    }
    long before = api.increments();

    StatusRuntimeException failure =
        catchThrowableOfType(
            StatusRuntimeException.class, () -> api.counters().record(request.build()));

    assertThat(Errors.reasonOf(failure)).isEqualTo(ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT);
    List<Any> details = Errors.toProto(failure).getDetailsList();
    RecordSummary summary = details.get(details.size() - 1).unpack(RecordSummary.class);
    assertThat(api.increments()).isEqualTo(before + summary.getApplied());
    BitSet counted = BitSet.valueOf(summary.getCountedRows().toByteArray());
    assertThat(counted.cardinality()).isEqualTo(summary.getApplied());

    RecordRequest.Builder rest = RecordRequest.newBuilder();
    for (int i = 0; i < request.getIncrementsCount(); i += 2) {
      if (!counted.get(i)) {
        rest.addIncrements(request.getIncrements(i));
      }
    }
    assertThat(rest.getIncrementsCount()).isEqualTo(summary.getLeftOut()).isPositive();
    api.counters().record(rest.build());
    List<String> keys = IntStream.range(0, 500).mapToObj(i -> "part-" + i).toList();
    assertThat(api.counts("default", "clicks", keys).values()).hasSize(500).containsOnly(10L);
  }

  @Test
  void anUnknownNamespaceMetricOrRangeIsNotFound() {
    assertRejectedThenValidBatchApplied(
        batch(KEY, 1).setNamespace("nowhere").build(),
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND);
    assertRejectedThenValidBatchApplied(
        batch(KEY, 1).setMetrics(0, "unheard-of").build(),
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_METRIC_NOT_FOUND);
    assertRejectedThenValidBatchApplied(
        batch(KEY, 1).setRangeId(RANGES).build(),
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_RANGE_NOT_FOUND);
  }

  @Test
  void rejectsASessionIdOfTheWrongLength() {
    try (BatchStream stream = new BatchStream(shard)) {
      RecordStreamResponse response =
          stream.send(ByteString.copyFromUtf8("15-bytes-of-id."), batch(KEY, 1).build());
      assertRejected(response, Code.INVALID_ARGUMENT, ErrorReason.ERROR_REASON_BAD_SESSION);
    }
  }

  @Test
  void rejectsASequenceGapAndDeduplicatesARetry() {
    for (int i = 0; i < 8; i++) {
      // Uses keys of several ranges, so that some are local and some are forwarded.
      String key = "gap-" + i;
      try (BatchStream stream = new BatchStream(shard)) {
        assertThat(stream.send(batch(key, 1).build()).getOutcome())
            .isEqualTo(Outcome.OUTCOME_APPLIED);
        assertRejected(
            stream.send(batch(key, 3).build()),
            Code.FAILED_PRECONDITION,
            ErrorReason.ERROR_REASON_SEQUENCE_GAP);
        assertThat(stream.send(batch(key, 1).build()).getOutcome())
            .isEqualTo(Outcome.OUTCOME_DUPLICATE);
        assertThat(stream.send(batch(key, 2).build()).getOutcome())
            .isEqualTo(Outcome.OUTCOME_APPLIED);
      }
      assertThat(cluster.tally().run("count", key, "--output", "tsv").lastLine())
          .isEqualTo(key + "\t2");
    }
  }

  @Test
  void rejectsAnUnknownSessionThatDoesNotStartAtOne() {
    try (BatchStream stream = new BatchStream(shard)) {
      assertRejected(
          stream.send(batch(KEY, 2).build()),
          Code.FAILED_PRECONDITION,
          ErrorReason.ERROR_REASON_SESSION_EXPIRED);
    }
  }

  @Test
  void rejectsAnIncrementThatWouldOverflow() {
    String key = "nearly-full";
    try (BatchStream stream = new BatchStream(shard)) {
      assertThat(stream.send(batch(key, 1).addDeltas(Long.MAX_VALUE).build()).getOutcome())
          .isEqualTo(Outcome.OUTCOME_APPLIED);
      RecordStreamResponse rejected = stream.send(batch(key, 2).addDeltas(1).build());
      assertRejected(rejected, Code.OUT_OF_RANGE, ErrorReason.ERROR_REASON_COUNT_OVERFLOW);
      assertThat(rejected.getInvalidRowsList()).containsExactly(0);
      assertThat(stream.send(batch(key, 2).addDeltas(-7).build()).getOutcome())
          .isEqualTo(Outcome.OUTCOME_APPLIED);
    }
    assertThat(cluster.tally().run("count", key, "--output", "tsv").lastLine())
        .isEqualTo(key + "\t" + (Long.MAX_VALUE - 7));
  }

  @Test
  void anOversizedMessageFailsOnlyItsOwnStream() {
    RecordBatch.Builder large = batch("k".repeat(5 << 20), 1);
    try (BatchStream other = new BatchStream(shard)) {
      assertThat(other.send(batch(KEY, 1).build()).getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
      try (BatchStream stream = new BatchStream(shard)) {
        Throwable failure = stream.sendForFailure(large.build());
        assertThat(failure)
            .isInstanceOfSatisfying(
                StatusRuntimeException.class,
                status ->
                    assertThat(status.getStatus().getCode()).isEqualTo(Code.RESOURCE_EXHAUSTED));
        assertThat(Errors.reasonOf(failure)).isEqualTo(ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE);
      }
      assertThat(other.send(batch(KEY, 2).build()).getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
    }
  }

  /** Sends a bad batch, then a good one with sequence 1, which the bad one must not consume. */
  private static RecordStreamResponse assertRejectedThenValidBatchApplied(
      RecordBatch bad, Code code, ErrorReason reason) {
    long before = shard.increments();
    try (BatchStream stream = new BatchStream(shard)) {
      RecordStreamResponse rejected = stream.send(bad);
      assertRejected(rejected, code, reason);
      assertThat(shard.increments()).as("increments").isEqualTo(before);
      assertThat(stream.send(batch(KEY, 1).build()).getOutcome())
          .isEqualTo(Outcome.OUTCOME_APPLIED);
      assertThat(shard.increments()).as("increments").isEqualTo(before + 1);
      assertThat(cluster.process().isAlive()).isTrue();
      return rejected;
    }
  }

  private static void assertRejected(RecordStreamResponse response, Code code, ErrorReason reason) {
    assertThat(response.getOutcome()).as("%s", response).isEqualTo(Outcome.OUTCOME_REFUSED);
    assertThat(Errors.reasonOf(response.getError())).as("%s", response).isEqualTo(reason);
    assertThat(response.getError().getCode()).as("%s", response).isEqualTo(code.value());
  }

  private static RecordBatch.Builder batch(String key, long sequence) {
    return batch(key.getBytes(StandardCharsets.UTF_8), sequence);
  }

  private static RecordBatch.Builder batch(byte[] key, long sequence) {
    return RecordBatch.newBuilder()
        .setNamespace("default")
        .setRangeId(rangeOf(key))
        .setSequence(sequence)
        .addMetrics("clicks")
        .setKeys(ByteString.copyFrom(key))
        .addKeyLengths(key.length);
  }

  private static int rangeOf(String key) {
    return rangeOf(key.getBytes(StandardCharsets.UTF_8));
  }

  private static int rangeOf(byte[] key) {
    return new RangeTable(RANGES).rangeOf(new KeyHash("default").hash(key));
  }
}
