package org.tallyring.benchmarks.aging;

import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.topology.hash.KeyHash;
import org.tallyring.topology.range.RangeTable;

/** Encodes a tenant's events of one range as a compact batch, with a row for each event. */
final class TenantBatch {

  private final RecordBatch.Builder batch = RecordBatch.newBuilder();
  private final ByteArrayDataOutput ids = ByteStreams.newDataOutput();
  private final List<ByteString> keys = new ArrayList<>();

  // The one-based index of each value in the batch; 0 before its first use.
  private final int[] keyRows = new int[TenantEvents.KEYS.size()];
  private final int[] metrics = new int[TenantEvents.METRICS.size()];
  private final int[] labelSets = new int[TenantEvents.COUNTRIES.size()];

  private TenantBatch(String namespace, int range, long baseMillis) {
    batch.setNamespace(namespace).setRangeId(range).setBaseTimeMillis(baseMillis);
  }

  /** The batches of the hours {@code [from, to)}, without sequence numbers. */
  static List<RecordBatch.Builder> of(int tenant, int from, int to, int ranges, boolean withIds) {
    String namespace = TenantEvents.name(tenant);
    KeyHash hash = new KeyHash(namespace);
    RangeTable table = new RangeTable(ranges);
    Map<Integer, TenantBatch> byRange = new HashMap<>();
    TenantBatch[] byKey = new TenantBatch[TenantEvents.KEYS.size()];
    TenantEvents.generate(
        tenant,
        from,
        to,
        (metric, key, country, timeMillis) -> {
          if (byKey[key] == null) {
            byKey[key] =
                byRange.computeIfAbsent(
                    table.rangeOf(hash.hash(TenantEvents.KEYS.get(key).toByteArray())),
                    range -> new TenantBatch(namespace, range, timeMillis));
          }
          byKey[key].add(metric, key, country, timeMillis);
          if (withIds) {
            byKey[key].addId(new SplittableRandom(((long) tenant << 44) + timeMillis));
          }
        });
    return byRange.values().stream().map(TenantBatch::finish).toList();
  }

  private void add(int metric, int key, int country, long timeMillis) {
    if (keyRows[key] == 0) {
      keys.add(TenantEvents.KEYS.get(key));
      keyRows[key] = batch.addKeyLengths(TenantEvents.KEYS.get(key).size()).getKeyLengthsCount();
    } else {
      batch.addKeyLengths(0).addKeyRows(keyRows[key] - 1);
    }
    if (metrics[metric] == 0) {
      metrics[metric] = batch.addMetrics(TenantEvents.METRICS.get(metric)).getMetricsCount();
    }
    batch
        .addMetricIndexes(metrics[metric] - 1)
        .addLabelSetIndexes(metric == TenantEvents.LABELLED_METRIC ? labelSet(country) : 0)
        .addTimeOffsetsMillis(timeMillis - batch.getBaseTimeMillis());
  }

  private int labelSet(int country) {
    if (labelSets[country] == 0) {
      labelSets[country] =
          batch.addLabelValues(TenantEvents.COUNTRIES.get(country)).getLabelValuesCount();
      batch.addLabelSetValues(labelSets[country]);
    }
    return labelSets[country];
  }

  /** Adds an id that is as incompressible as a UUID. */
  private void addId(SplittableRandom random) {
    ids.writeLong(random.nextLong());
    ids.writeLong(random.nextLong());
    batch.addEventIdLengths(2 * Long.BYTES);
  }

  private RecordBatch.Builder finish() {
    batch.setKeys(ByteString.copyFrom(keys)).setEventIds(ByteString.copyFrom(ids.toByteArray()));
    return batch.getLabelValuesCount() == 0
        ? batch.clearLabelSetIndexes()
        : batch.addLabelNames(TenantEvents.LABEL);
  }
}
