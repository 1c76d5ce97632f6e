package org.tallyring.cli.query;

import java.io.PrintWriter;
import java.math.BigDecimal;
import java.util.Locale;
import org.tallyring.cli.console.TerminalText;
import org.tallyring.cli.output.MetadataFormatter;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.Baseline;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.RequestChecks;

/** Prints a human-readable result: a title, the numbers and the response metadata. */
final class ResultReport {
  private static final String EXPIRED = " has expired, or is retained only in coarser buckets";

  private final Result result;
  private final QueryRequest request;
  private final QueryResponse response;

  ResultReport(Result result) {
    this.result = result;
    this.request = result.request();
    this.response = result.response();
  }

  void print(PrintWriter out) {
    result.gaps().ifPresent(gaps -> out.println(gaps.incomplete()));
    out.println(TerminalText.of(title()));
    if (request.getCohorts()) {
      ActivityTables.cohorts(result).print(out);
    } else if (request.getFunnelCount() > 0) {
      ActivityTables.funnel(result).print(out);
      out.println(ActivityTables.resolution(result));
    } else if (result.isRank()) {
      out.println(rank());
      RowTable.of(result).print(out);
    } else if (result.presentColumns().size() == 1) {
      out.println(
          result.amount(response.getTotal()).equals("")
              ? "no value"
              : result.amount(response.getTotal()));
      if (result.isCompared()) {
        out.println(change());
      }
    } else {
      RowTable.of(result).print(out);
      if (response.hasCompared()) {
        out.println("compared with " + earlierTime());
      } else if (result.isCompared() && result.innermost() != Dimension.Kind.KIND_TIME) {
        out.println("the comparison period" + EXPIRED);
      }
    }
    if (response.getUnknown() != 0 && !result.has(Dimension.Kind.KIND_KEY)) {
      out.println(
          result.amount(response.getUnknown())
              + " were counted without a label value, because the label had too many"
              + " distinct values");
    }
    out.println(result.metadata().quality() + (request.hasTrend() ? ", " + baseline() : ""));
  }

  private String title() {
    String name =
        response.getNamespace()
            + "/"
            + (request.getFunnelCount() > 0
                ? String.join(",", request.getFunnelList())
                : response.getMetric());
    boolean isSeries = result.has(Dimension.Kind.KIND_TIME);
    String key =
        request.getKeysCount() == 1
            ? (isSeries ? ", " : " of ") + request.getKeys(0).toStringUtf8()
            : "";
    String by = request.getByCount() == 0 ? "" : " by " + String.join(",", request.getByList());
    return name + key + by + ", " + time(response.getLabel());
  }

  private String earlierTime() {
    return time(response.getCompared().getLabel());
  }

  private String time(AnswerLabel label) {
    MetadataFormatter metadata = new MetadataFormatter(label);
    return result.has(Dimension.Kind.KIND_TIME) ? metadata.series() : metadata.window();
  }

  /** For example {@code +12.5 % from 800 in day 2026-12-14T00:00:00Z to 2026-12-15T00:00:00Z}. */
  private String change() {
    QueryRow total = response.getTotal();
    if (!total.hasCompared()) {
      return "the comparison period" + EXPIRED;
    }
    if (result.hasValues() && !total.getCompared().hasCount()) {
      return "no value in " + earlierTime();
    }
    long was = total.getCompared().getCount();
    String change =
        was > 0 && total.hasCount()
            ? String.format(Locale.ROOT, "%+.1f %% ", 100.0 * (total.getCount() - was) / was)
            : "";
    return change + "from " + result.amount(was) + " in " + earlierTime();
  }

  /** For example {@code #37 of 41,270, was #52}. */
  private String rank() {
    QueryRow own =
        response.getTotal().getRowsList().stream()
            .filter(row -> RequestChecks.isRequested(request, row))
            .findFirst()
            .orElseThrow();
    String rank =
        ordinal(own) + String.format(Locale.ROOT, " of %,d", response.getTotal().getKeys());
    if (!own.hasCompared()) {
      return result.isCompared() ? rank + "; the previous period" + EXPIRED : rank;
    }
    QueryRow then = own.getCompared();
    if (request.getComparePrevious()) {
      return rank + ", was " + ordinal(then);
    }
    int scale = response.getLabel().getScale();
    String value =
        result.isScored()
            ? "the score " + Result.text(result.value(then))
            : String.format(
                Locale.ROOT, "%,." + scale + "f", BigDecimal.valueOf(then.getCount(), scale));
    return rank
        + ", was "
        + ordinal(then)
        + (then.getRank() == 0 ? "" : " with " + value)
        + " in "
        + earlierTime();
  }

  private static String ordinal(QueryRow row) {
    return row.getRank() == 0 ? "not ranked" : String.format(Locale.ROOT, "#%,d", row.getRank());
  }

  private String baseline() {
    Baseline baseline = response.getBaseline();
    if (baseline.getWeeks() == 0) {
      return "against " + (int) baseline.getHours() + " hours before";
    }
    String part =
        switch (request.getWindow().getWindow()) {
          case WINDOW_WEEK -> "";
          case WINDOW_DAY -> "this weekday in ";
          default -> "this hour of the weekday in ";
        };
    return "against " + part + baseline.getWeeks() + " weeks before";
  }
}
