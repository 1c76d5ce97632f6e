package org.tallyring.query.text;

import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;

/** Converts the counts of a response to the numbers that REST and the CLI show. */
record ResultAmounts(QueryResponse response) {

  /** A count of the query's own metric. */
  Number of(long count) {
    return Decimals.of(count, response.getLabel().getScale());
  }

  /** The count of a row; null if it has no value. */
  @Nullable Number of(QueryRow row) {
    return row.hasCount() || !response.getLabel().getValues() ? of(row.getCount()) : null;
  }

  /** The count of an included metric; null if it has no value. */
  @Nullable Number included(QueryRow row, int index) {
    if (row.getAbsentIncludedList().contains(index)) {
      return null;
    }
    List<Integer> scales = response.getLabel().getIncludedScalesList();
    return Decimals.of(row.getIncluded(index), scales.isEmpty() ? 0 : scales.get(index));
  }

  Number samplingError(QueryRow row) {
    return Sampling.inMajorUnits(row.getSamplingError(), response.getLabel().getScale());
  }

  /** The mean per hour over the baseline of a trend. */
  double baselineMean(QueryRow row) {
    return of(row.getBaselineCount()).doubleValue() / response.getBaseline().getHours();
  }

  /** A usual count of a row, or a bound of it; null if there is too little history. */
  @Nullable Number usual(QueryRow row, ToLongFunction<QueryRow> field) {
    return row.hasExpected() ? of(field.applyAsLong(row)) : null;
  }
}
