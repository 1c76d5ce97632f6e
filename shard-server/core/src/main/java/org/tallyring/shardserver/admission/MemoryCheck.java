package org.tallyring.shardserver.admission;

import com.google.common.collect.Comparators;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.dryrun.DryRun;
import org.tallyring.shardserver.memory.Restriction;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.memory.StateReservation;
import org.tallyring.shardserver.quota.Quotas;

/**
 * Enforces the shard's memory budget and each namespace's {@code max_memory}.
 *
 * <p>An admitted batch is charged an upper estimate until it is measured. Estimates never reject a
 * batch: when they exceed the free memory, the next batch waits for a measurement.
 */
final class MemoryCheck implements Check {

  // The heap that a row can take beyond its own bytes.
  private static final int COUNT_ROW_BYTES = 64;
  private static final int LABELLED_ROW_BYTES = 256;
  private static final int SKETCH_ROW_BYTES = 1_024;

  /** The divisor for the part of {@code max_memory} that can always be in flight. */
  private static final int QUOTA_DIVISOR = 16;

  private final RangeEngine engine;
  private final DryRun dryRun;

  private final StateReservation reservation;
  private final StateMemory memory;
  private final Quotas quotas;
  private final MemoryRejections rejections;

  /** The estimates of batches that are not measured yet, by namespace and in total. */
  private final Map<Long, Long> charges = new TreeMap<>();

  private long charged;

  /** The estimates of the batches in flight, oldest first. */
  private final ArrayDeque<Charge> inFlight = new ArrayDeque<>();

  private record Charge(long namespaceUid, long bytes, boolean mayAddKeys) {}

  /** Whether the batch that passed last may add keys. */
  private boolean mayAddKeys;

  MemoryCheck(
      RangeEngine engine, WritePipeline pipeline, StateReservation reservation, Quotas quotas) {
    this.engine = engine;
    this.dryRun = engine.dryRun();

    this.reservation = reservation;
    this.memory = reservation.memory();
    this.quotas = quotas;
    this.rejections = new MemoryRejections(engine, pipeline, memory);
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    long uid = batch.namespace.getUid();
    if (isOverdrawn(batch)) {
      reservation.measure(engine, batch.nowMillis);
      charges.clear();
      charged = 0;
      inFlight.forEach(this::charge);
      if (isOverdrawn(batch)) {
        return new Verdict.AwaitIdle();
      }
    }
    if (batch.swapsWhenFull() && isAlmostFull(batch)) {
      return batch.awaitSwaps(quotas, dryRun);
    }
    Restriction ofQuota = quotaRestriction(batch, MemoryCheck::growsOnlyForQuotas);
    Restriction restriction = Comparators.max(ofQuota, memory.restriction(uid));
    mayAddKeys = true;
    if (restriction == Restriction.NONE) {
      return null;
    }
    boolean byQuota = restriction == ofQuota;
    if (rejectsSession(batch, restriction)
        || (restriction == Restriction.GROWTH
            && (rowBytes(batch) == SKETCH_ROW_BYTES
                || dryRun.addsSourcePart(uid, batch.columns)))) {
      // The rejection can keep only the keys alive that are applied.
      return batch.inEffect.hasKeyTtlMillis() && hasKeysInFlight(uid)
          ? new Verdict.AwaitIdle()
          : rejections.rejectValid(batch, byQuota);
    }
    int[] rows = dryRun.rowsOfNewCounters(batch.inEffect, batch.columns);
    if (rows.length == 0) {
      mayAddKeys = false;
      return null;
    }
    if (hasKeysInFlight(uid)) {
      return new Verdict.AwaitIdle();
    }
    return restriction == Restriction.NEW_KEYS
            && dryRun.reusesSlots(batch.inEffect, batch.columns, rows)
        ? null
        : rejections.rejectRows(batch, rows, byQuota);
  }

  /** Whether more exact counts would leave too little memory for sketches. */
  private boolean isAlmostFull(Candidate batch) {
    long limit = batch.inEffect.getLimits().getMaxMemory();
    if (memory.isFilling(batch.namespace.getUid())) {
      return true;
    }
    if (limit == 0) {
      return false;
    }
    long added =
        Set.copyOf(batch.columns.keys(dryRun.rowsOfNewKeys(batch.inEffect, batch.columns))).stream()
            .mapToLong(key -> key.size() + COUNT_ROW_BYTES)
            .sum();
    // Each of the shard's ranges may be admitting such a batch.
    long ranges = limit / Math.max(1, memory.perRange(limit));
    return quotas.of(batch.namespace).projectedMemory(ranges * added) > limit / 2;
  }

  private boolean hasKeysInFlight(long uid) {
    return inFlight.stream().anyMatch(each -> each.namespaceUid == uid && each.mayAddKeys);
  }

  /** Checks an invalid batch, because a final rejection takes memory too. */
  @Nullable Verdict checkRejection(Candidate batch) {
    Restriction ofQuota = quotaRestriction(batch, invalid -> invalid.columns.hasQuotas());
    Restriction restriction =
        Comparators.max(ofQuota, memory.restriction(batch.namespace.getUid()));
    return batch.submission().batch().rejectionIsFinal() && rejectsSession(batch, restriction)
        ? rejections.reject(batch, restriction == ofQuota)
        : null;
  }

  private boolean rejectsSession(Candidate batch, Restriction restriction) {
    Submission submission = batch.submission();
    return restriction == Restriction.ALL_WRITES
        || (restriction == Restriction.GROWTH
            && submission.request() != null
            && dryRun.lastSequence(submission.sessionId()) < 0);
  }

  /**
   * A rate limiter skips the second step, where it would fail open or closed for all of its
   * callers. It does not skip that of the shard, whose reserve is for the other namespaces.
   */
  private Restriction quotaRestriction(Candidate batch, Predicate<Candidate> isLimiter) {
    NamespaceLimits limits = batch.inEffect.getLimits();
    Restriction restriction =
        limits.hasMaxMemory()
            ? Restriction.ofQuota(
                (double) quotas.of(batch.namespace).memory() / limits.getMaxMemory())
            : Restriction.NONE;
    return restriction == Restriction.GROWTH && isLimiter.test(batch)
        ? Restriction.NEW_KEYS
        : restriction;
  }

  /**
   * Whether a valid batch has quotas, refunds or hits that only quotas read, and no other row that
   * grows. In a producer session, a rejected refund would hold up the quotas behind it.
   */
  private static boolean growsOnlyForQuotas(Candidate batch) {
    BatchColumns columns = batch.columns;
    boolean any = false;
    for (int row = 0; row < columns.rows(); row++) {
      MetricDefinition metric =
          Namespaces.metric(batch.inEffect, columns.metric(columns.metricIndex(row))).orElseThrow();
      if (columns.quota(row) != null
          || metric.getFixedWindow().getHorizonMillis() > 0
          || (metric.hasSlidingWindow() && columns.amount(row) < 0)) {
        any = true;
      } else if (grows(metric)) {
        return false;
      }
    }
    return any;
  }

  private static boolean grows(MetricDefinition metric) {
    return Namespaces.horizonMillis(metric) > 0
        || metric.hasDistinct()
        || metric.hasMorris()
        || metric.hasHeavyHitters();
  }

  private boolean isOverdrawn(Candidate batch) {
    long limit = batch.inEffect.getLimits().getMaxMemory();
    return charged > memory.allowance()
        || (limit > 0
            && charges.getOrDefault(batch.namespace.getUid(), 0L)
                > memory.perRange(
                    Math.max(
                        limit / QUOTA_DIVISOR,
                        batch.swapsWhenFull() ? 0 : limit - quotas.of(batch.namespace).memory())));
  }

  /** The estimate for the batch's most expensive metric. Hits count as sketches. */
  private static int rowBytes(Candidate batch) {
    for (MetricDefinition metric : batch.inEffect.getMetricsList()) {
      boolean grows = grows(metric);
      for (int i = 0; grows && i < batch.columns.metricCount(); i++) {
        if (batch.columns.metric(i).equals(metric.getName())) {
          return SKETCH_ROW_BYTES;
        }
      }
    }
    return batch.columns.receivedLabels() == null ? COUNT_ROW_BYTES : LABELLED_ROW_BYTES;
  }

  @Override
  public void admitted(Candidate batch) {
    long bytes = batch.submission().bytes() + (long) batch.columns.rows() * rowBytes(batch);
    inFlight.add(new Charge(batch.namespace.getUid(), bytes, mayAddKeys));
    charge(inFlight.getLast());
  }

  private void charge(Charge charge) {
    charges.merge(charge.namespaceUid, charge.bytes, Long::sum);
    charged += charge.bytes;
  }

  @Override
  public void applied(Candidate batch) {
    inFlight.remove();
  }
}
