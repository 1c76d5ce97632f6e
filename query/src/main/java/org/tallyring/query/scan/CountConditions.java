package org.tallyring.query.scan;

import java.util.Arrays;
import java.util.function.LongPredicate;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Filter;

/** Evaluates conditions on counts. */
public final class CountConditions {

  private CountConditions() {}

  /** The test of a filter whose values are in minor units. */
  public static LongPredicate predicate(Filter filter) {
    long[] values = filter.getValuesList().stream().mapToLong(Long::parseLong).sorted().toArray();
    return switch (filter.getOperator()) {
      case OPERATOR_IN -> count -> Arrays.binarySearch(values, count) >= 0;
      case OPERATOR_NOT_IN -> count -> Arrays.binarySearch(values, count) < 0;
      case OPERATOR_AT_LEAST -> count -> count >= values[0];
      case OPERATOR_AT_MOST -> count -> count <= values[0];
      case OPERATOR_ABOVE -> count -> count > values[0];
      case OPERATOR_BELOW -> count -> count < values[0];
      case OPERATOR_UNDER, OPERATOR_UNSPECIFIED, UNRECOGNIZED ->
          throw Errors.invalid(
              ErrorReason.ERROR_REASON_BAD_PARAMETER,
              "where",
              filter.getName(),
              "a known operator");
    };
  }
}
