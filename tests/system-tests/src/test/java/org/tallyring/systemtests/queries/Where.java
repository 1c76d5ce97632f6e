package org.tallyring.systemtests.queries;

import java.util.List;
import java.util.stream.Collectors;

/** A label filter or a count condition. The operator is spelled the same in SQL. */
record Where(String name, String operator, List<String> values) {

  boolean isCondition() {
    return Shop.METRICS.contains(metric());
  }

  boolean isOfEarlierTime() {
    return name.startsWith("compared.");
  }

  String metric() {
    return Shop.metricOf(column());
  }

  String column() {
    return name.replace("compared.", "");
  }

  String text() {
    if (!operator.endsWith("in")) {
      return name + operator + values.get(0);
    }
    return values.stream()
        .map(value -> value.contains(",") ? '"' + value + '"' : value)
        .collect(Collectors.joining(",", name + " " + operator + " (", ")"));
  }

  String sql(String operand) {
    return values.stream()
        .map(value -> isCondition() ? value : "'" + value + "'")
        .collect(Collectors.joining(",", operand + " " + operator + " (", ")"));
  }
}
