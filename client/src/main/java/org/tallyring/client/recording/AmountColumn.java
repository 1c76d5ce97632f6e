package org.tallyring.client.recording;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.RecordBatch;

/** Marks the rows of a batch that have a value, a quota or a sample weight. Not thread-safe. */
final class AmountColumn {

  /** The kind of each row with a value. */
  private Row.@Nullable Kind[] kinds = {};

  /** The distinct quotas, and their numbers from 1. */
  private final Map<RowQuota, Integer> numberOf = new HashMap<>();

  private final List<RowQuota> quotas = new ArrayList<>();

  private int[] quotaNumbers = {};

  /** 0 for a row without a weight. */
  private double[] weights = {};

  void set(int row, Row.Kind kind, @Nullable RowQuota quota, double weight) {
    if (weight != 1) {
      weights = row < weights.length ? weights : Arrays.copyOf(weights, 2 * row + 1);
      weights[row] = weight;
    }
    if (kind.isValue()) {
      kinds = row < kinds.length ? kinds : Arrays.copyOf(kinds, 2 * row + 1);
      kinds[row] = kind;
    }
    if (quota != null) {
      quotaNumbers =
          row < quotaNumbers.length ? quotaNumbers : Arrays.copyOf(quotaNumbers, 2 * row + 1);
      if (numberOf.putIfAbsent(quota, quotas.size() + 1) == null) {
        quotas.add(quota);
      }
      quotaNumbers[row] = Objects.requireNonNull(numberOf.get(quota));
    }
  }

  Row.Kind kind(int row) {
    return row < kinds.length && kinds[row] != null ? kinds[row] : Row.Kind.DELTA;
  }

  @Nullable RowQuota quota(int row) {
    return row < quotaNumbers.length && quotaNumbers[row] > 0
        ? quotas.get(quotaNumbers[row] - 1)
        : null;
  }

  double weight(int row) {
    return row < weights.length && weights[row] != 0 ? weights[row] : 1;
  }

  boolean hasValues() {
    return kinds.length > 0;
  }

  boolean hasQuotas() {
    return !quotas.isEmpty();
  }

  /** Writes the numbers of the marked rows as values, and those of the others as deltas. */
  void writeTo(WireFields batch, IntToLongFunction numbers, int rows) throws IOException {
    long[] deltas = new long[rows];
    long[] values = new long[rows];
    for (int row = 0; row < rows; row++) {
      boolean marked = kind(row).isValue() || quota(row) != null;
      long number = numbers.applyAsLong(row);
      (marked ? values : deltas)[row] =
          weight(row) == 1 ? number : Sampling.weighted(number, weight(row)).orElseThrow();
    }
    if (weights.length > 0) {
      ByteBuffer packed = ByteBuffer.allocate(rows * Double.BYTES).order(ByteOrder.LITTLE_ENDIAN);
      IntStream.range(0, rows).forEach(row -> packed.putDouble(weight(row)));
      batch.bytes(RecordBatch.SAMPLE_WEIGHTS_FIELD_NUMBER, packed.array(), packed.capacity());
    }
    batch.sint64s(RecordBatch.DELTAS_FIELD_NUMBER, deltas, rows, 0);
    batch.sint64s(RecordBatch.VALUES_FIELD_NUMBER, values, rows, 0);
    if (hasQuotas()) {
      for (RowQuota each : quotas) {
        byte[] quota = each.toProto().toByteArray();
        batch.bytes(RecordBatch.QUOTAS_FIELD_NUMBER, quota, quota.length);
      }
      batch.uint32s(RecordBatch.QUOTA_INDEXES_FIELD_NUMBER, quotaNumbers, rows, 0);
    }
  }
}
