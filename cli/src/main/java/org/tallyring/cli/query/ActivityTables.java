package org.tallyring.cli.query;

import com.google.protobuf.Timestamp;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.tallyring.cli.output.TextTable;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.text.MetadataFields;

/** Lays out cohorts and funnels. */
final class ActivityTables {
  private ActivityTables() {}

  /** One row per cohort, and one column per number of steps since its first. */
  static TextTable cohorts(Result result) {
    List<QueryRow> cohorts = result.response().getTotal().getRowsList();
    int steps = cohorts.stream().mapToInt(QueryRow::getRowsCount).max().orElse(1);
    // Later cohorts have empty cells, so TextTable would not align these columns as numbers.
    long largest = cohorts.stream().mapToLong(QueryRow::getCount).max().orElse(0);
    String padded =
        "%" + Math.max(Long.toString(largest).length(), ("+" + (steps - 1)).length()) + "s";
    List<String> headers = new ArrayList<>(List.of("COHORT", "USERS"));
    for (int step = 1; step < steps; step++) {
      headers.add(padded.formatted("+" + step));
    }
    TextTable table = new TextTable(headers.toArray(String[]::new));
    Function<Timestamp, String> boundaries =
        MetadataFields.boundaries(result.response().getLabel());
    for (QueryRow cohort : cohorts) {
      List<Object> cells =
          new ArrayList<>(List.of(boundaries.apply(cohort.getStartTime()), cohort.getCount()));
      for (int step = 1; step < steps; step++) {
        cells.add(
            step < cohort.getRowsCount() ? padded.formatted(cohort.getRows(step).getCount()) : "");
      }
      table.add(cells.toArray());
    }
    return table;
  }

  /** One row per step, with its conversion rates. */
  static TextTable funnel(Result result) {
    QueryRow root = result.response().getTotal();
    TextTable table = new TextTable("STEP", "USERS", "OF FIRST", "OF PREVIOUS", "UNCERTAIN");
    long previous = 0;
    for (QueryRow step : root.getRowsList()) {
      table.add(
          step.getValue(),
          step.getCount(),
          Result.share(step.getCount(), root.getCount()),
          Result.share(step.getCount(), previous),
          step.hasUncertain() ? step.getUncertain() : "");
      previous = step.getCount();
    }
    return table;
  }

  /** States how precisely the order of a funnel's steps is known. */
  static String resolution(Result result) {
    if (result.request().getAnyOrder()) {
      return "steps count in any order";
    }
    return "resolution: "
        + MetadataFields.bucket(result.response().getLabel())
        + "; steps in the same bucket count as in order";
  }
}
