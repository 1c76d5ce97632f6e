package org.tallyring.shardserver.engine.event;

import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.HitRecorded;
import org.tallyring.shardserver.engine.batch.BatchColumns;

/**
 * Samples increments for current subscribers. The sample is not part of the range's state: its rate
 * is the highest that any subscriber requests, and unread hits are lost.
 *
 * <p>Sampling is a function of an increment's number in the range. Subscribers with the same rate
 * therefore see the same hits, a lower rate sees a subset, and a new owner makes the same choices.
 */
public final class HitSample {

  private static final int MAX_HITS = 1024;

  private final int rangeId;
  private final TreeMap<Long, Event> retained = new TreeMap<>();
  private long taken;
  private double rate;

  HitSample(int rangeId) {
    this.rangeId = rangeId;
  }

  /** Sets the fraction of increments to sample. 0 also clears the sample. */
  public void rate(double newRate) {
    rate = newRate;
    if (newRate == 0) {
      retained.clear();
    }
  }

  /**
   * Samples the rows of a batch.
   *
   * @param firstNumber the number of the first counted row among all increments of the range
   * @param duplicates the rows to skip
   */
  public void sample(
      AcceptedBatch accepted,
      BatchColumns columns,
      long firstNumber,
      long journalTimeMillis,
      BitSet duplicates) {
    if (rate == 0) {
      return;
    }
    long number = firstNumber;
    for (int row = 0; row < columns.rows(); row++) {
      boolean counts = !duplicates.get(row);
      if (counts && isSampled(number, rate)) {
        retain(
            Event.newBuilder()
                .setKind(EventKind.EVENT_KIND_HIT_RECORDED)
                .setRangeId(rangeId)
                .setNumber(number)
                .setJournalTimeMillis(journalTimeMillis)
                .setNamespace(columns.namespace())
                .setMetric(columns.metric(columns.metricIndex(row)))
                .setKey(columns.key(row))
                .setHitRecorded(hit(accepted, columns, row))
                .build());
      }
      number += counts ? columns.repeats.get(row, 1) : 0;
    }
  }

  private static HitRecorded hit(AcceptedBatch accepted, BatchColumns columns, int row) {
    return HitRecorded.newBuilder()
        .setDelta(columns.amount(row))
        .setEventTimeMillis(columns.baseTimeMillis(accepted, row) + columns.timeOffsetMillis(row))
        .build();
  }

  private void retain(Event hit) {
    taken++;
    retained.put(taken, hit);
    if (retained.size() > MAX_HITS) {
      retained.pollFirstEntry();
    }
  }

  /** The number of hits sampled in this ownership term. */
  public long taken() {
    return taken;
  }

  /** The retained hits after a position, keyed by their position in {@link #taken}. */
  Map<Long, Event> after(long hit) {
    return retained.tailMap(hit, false);
  }

  /** The number of evicted hits in {@code (after, upTo]}. */
  long missed(long after, long upTo) {
    return upTo - after - retained.subMap(after, false, upTo, true).size();
  }

  /** Whether a subscriber with the given rate receives this hit. */
  boolean isSampled(Event hit, double sampleRate) {
    return isSampled(hit.getNumber(), sampleRate);
  }

  private boolean isSampled(long number, double sampleRate) {
    return (mix(number * 64 + rangeId) >>> 11) * 0x1.0p-53 < sampleRate;
  }

  /** Stafford's variant 13 of MurmurHash3's finalizer, as in {@code SplittableRandom}. */
  private static long mix(long value) {
    long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
