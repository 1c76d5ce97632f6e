package org.tallyring.systemtests.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordRecoveredRequest;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.systemtests.driver.ClusterApi;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/**
 * Recovers one row after another, each below its metric's minimum. The count and the position of
 * the rows' source must both equal the number of rows.
 */
public final class RecoveredRows implements AutoCloseable {

  private static final String NAMESPACE = "recovered";
  private static final String METRIC = "stock";
  private static final String KEY = "item";
  private static final String SOURCE = "orders";
  private static final long PAUSE_MILLIS = 500;

  private final ClusterApi api;
  private final Random random;
  private final int rangeId;
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final ScheduledFuture<?> running;
  private long rows;

  public RecoveredRows(ClusterApi api, long seed) {
    this.api = api;
    random = new Random(seed);
    api.createNamespace(
        NamespaceDefinition.newBuilder()
            .setName(NAMESPACE)
            .addMetrics(MetricDefinition.newBuilder().setName(METRIC).setMinimum(0)));
    rangeId =
        new RangeTable(api.topology().getRangeCount())
            .rangeOf(new KeyHash(NAMESPACE).hash(KEY.getBytes(StandardCharsets.UTF_8)));
    running = thread.scheduleWithFixedDelay(this::attempt, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Sends the next row, and returns whether it has counted. */
  private synchronized boolean attempt() {
    RecordBatch.Builder batch =
        RecordBatch.newBuilder()
            .setNamespace(NAMESPACE)
            .setRangeId(rangeId)
            .addMetrics(METRIC)
            .setKeys(ByteString.copyFromUtf8(KEY))
            .addKeyLengths(KEY.length())
            .addDeltas(-1);
    batch.addSourcePartsBuilder().setSource("archive").setPart("1").setBasePosition(rows);
    batch
        .getRecoveredBuilder()
        .addOriginsBuilder()
        .setSource(SOURCE)
        .setPart("0")
        .setMetric(METRIC);
    batch.getRecoveredBuilder().addPositionsBuilder().setRow(0).setPosition(rows + 1);
    try {
      api.admin()
          .recordRecovered(
              RecordRecoveredRequest.newBuilder()
                  .setNamespace(NAMESPACE)
                  .setBatch(batch.build().toByteString())
                  .build());
    } catch (StatusRuntimeException unavailable) {
      return false;
    }
    // Some responses count as lost, so that retries also happen between the faults.
    boolean isReceived = random.nextInt(4) > 0;
    rows += isReceived ? 1 : 0;
    return isReceived;
  }

  /** Ends the series and compares the result. The cluster must be healthy. */
  public synchronized void finish() {
    assertThat(running.cancel(false)).as("the recovery was still running").isTrue();
    await("the last recovered row").pollInSameThread().until(this::attempt);
    assertThat(api.counts(NAMESPACE, METRIC, List.of(KEY))).isEqualTo(Map.of(KEY, -rows));
    assertThat(
            api.counters()
                .getSourcePositions(
                    GetSourcePositionsRequest.newBuilder()
                        .setNamespace(NAMESPACE)
                        .setSource(SOURCE)
                        .build())
                .getPositionsList())
        .extracting(SourcePosition::getPosition)
        .containsExactly(rows);
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
