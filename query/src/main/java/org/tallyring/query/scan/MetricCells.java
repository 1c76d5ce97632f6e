package org.tallyring.query.scan;

import java.util.List;
import java.util.OptionalLong;
import java.util.function.IntToLongFunction;
import org.tallyring.proto.internal.v1.CountQuality;
import org.tallyring.proto.v1.Filter;
import org.tallyring.topology.window.Interval;

/**
 * The counts of one metric in {@link RangeCounts}. A cell belongs to a key's slot and, in labelled
 * counts, to a combination of label values; otherwise the combination is 0.
 */
public interface MetricCells {

  /** How the counts of a metric combine. */
  enum Kind {
    /** They add up. */
    ADDITIVE,
    /** They are sets of users. */
    DISTINCT,
    /** They are known only for some keys, and can only be looked up. */
    HEAVY_HITTERS,
    /** They are values, of which a rule chooses one. */
    VALUES
  }

  /** What the cells of a visit must distinguish. */
  enum Grain {
    KEYS,
    KEYS_AND_LABELS,
    /** Cells may be summed over keys, so their slots are meaningless. */
    LABELS
  }

  /** Receives cells. One cell may arrive in several parts, which add up. */
  interface Visitor {
    /** Receives a part of an additive cell. */
    void count(int slot, int combination, long count);

    /** Receives a part of a cell of distinct users. */
    void users(int slot, int combination, Users users);

    /** Receives one of the values of a cell. Its slot is meaningful at every grain. */
    void value(int slot, int combination, long value, long timeMillis, long order);
  }

  /** How the counts combine. */
  Kind kind();

  /** The names of the labels. */
  List<String> labels();

  /** The number of combinations of label values. */
  int combinations();

  /** The value of a label in a combination, which is "none" if there is none. */
  String value(int combination, String label);

  /** Whether a filter of the plan is certain to reject the values that were stored as unknown. */
  boolean rejectsUnknownValues(Filter filter);

  /** Whether a filter of the plan is certain to reject the increments that lost all labels. */
  boolean rejectsUnlabelled(Filter filter);

  /** Visits the cells of an interval. Not for heavy hitters. */
  void visit(Interval interval, Grain grain, Visitor visitor);

  /** The counts of heavy hitters by slot. */
  IntToLongFunction heavyHitters(Interval interval);

  /** The sum of all unlabelled cells, if it is known without visiting them. */
  OptionalLong total(Interval interval);

  /** The error bounds of the counts. */
  CountQuality quality(Interval interval);

  /** The number of batches that corrected the interval after it was final. */
  long revision(Interval interval);

  /** For each level that has buckets, the interval from the first to the last. */
  List<Interval> extents();

  /** The start of the latest window with counts before the plan's period, at its level. */
  OptionalLong previousStartMillis();
}
