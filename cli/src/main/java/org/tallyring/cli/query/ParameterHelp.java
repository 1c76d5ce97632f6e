package org.tallyring.cli.query;

import org.tallyring.proto.limit.Limits;
import org.tallyring.query.plan.QueryValidator;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.text.QueryForm;

/**
 * The help of a query parameter.
 *
 * @param valueLabel the placeholder of its value; empty for a flag
 */
record ParameterHelp(String valueLabel, String description) {
  /** The help of a parameter of a form. */
  static ParameterHelp of(QueryForm form, String parameter) {
    return switch (parameter) {
      case "window" -> new ParameterHelp("WINDOW", window(form));
      case "last" -> new ParameterHelp("SPAN", last(form));
      case "at" -> new ParameterHelp("WHEN", at(form));
      case "align" ->
          new ParameterHelp(
              "HOW",
              "around: if the buckets at the boundaries of a span or date range have expired, use the smallest span of whole buckets that contains it. Default: fail.");
      case "start" ->
          new ParameterHelp(
              "TIME",
              "The start of a date range, for example 2012-07-04, 2012-07-04T07:15:00Z or epoch milliseconds. Without an offset, in the namespace's time zone.");
      case "end" -> new ParameterHelp("TIME", "The end of a date range, exclusive. Default: now.");
      case "where" ->
          new ParameterHelp(
              "FILTER",
              "Filter by a label or an attribute: country=DE, country!=DE, 'country in (DE,FR)', 'category under home'; none means no value. Or by a key's count of a metric: 'purchases>=10', also <=, >, <, = and !=. A metric with a minimum, a last metric, and any metric in 'sales@all>0' have their level at the end of the time. Repeatable; all must hold.");
      case "key" ->
          new ParameterHelp(
              "KEY",
              form == QueryForm.ANOMALIES
                  ? "Instead of the argument KEY. Repeat it for the sum of several keys."
                  : "Rank only these keys. Repeatable, up to 10,000 times.");
      case "offset" ->
          new ParameterHelp("N", "Skip this many rows: 500 starts at rank 501. Default: 0.");
      case "prefix" -> new ParameterHelp("TEXT", "Read only keys that start with this string.");
      case "search" -> new ParameterHelp("TEXT", "Like --contains, but ignoring case and accents.");
      case "contains" -> new ParameterHelp("TEXT", "Read only keys that contain this string.");
      case "except" ->
          new ParameterHelp(
              "KEY", "Exclude this key; ranks close the gap. Repeatable, up to 10,000 times.");
      case "value" ->
          new ParameterHelp(
              "VALUE",
              "Instead of KEY: rank this value of the label in --by among its other values. Separate the values of several labels by commas.");
      case "top" ->
          new ParameterHelp(
              "SCOPE",
              "overall: with --by key and a step, show the top keys of the whole time in every step. Default: the top keys of each step.");
      case "filter_scope" ->
          new ParameterHelp(
              "SCOPE",
              "all: apply label filters also to --include and count conditions. metric: only to the ranked metric and the score. Default: all.");
      case "by" -> new ParameterHelp("LABEL", by(form));
      case "show" ->
          new ParameterHelp("ATTRIBUTES", "Add these attributes of each key: name,category.");
      case "within" ->
          new ParameterHelp(
              "ATTRIBUTE",
              "Also rank each key among the keys under its own value of this attribute.");
      case "levels" ->
          new ParameterHelp(
              "SCOPE", "all: with --within, also rank each key within the ancestors of its value.");
      case "step" -> new ParameterHelp("STEP", step(form));
      case "steps" -> new ParameterHelp("METRICS", "The steps, instead of the argument METRICS.");
      case "include" ->
          new ParameterHelp(
              "METRICS",
              "Add the counts of at most 8 other metrics: views,purchases. As in --where, some have their level, such as sales@all. A heavy_hitters metric shows 0 for a key that it does not hold.");
      case "score" ->
          new ParameterHelp(
              "TERMS",
              "Compute and rank by a weighted sum, 0.1*views+10*purchases, or a ratio, purchases/views.");
      case "keys" -> new ParameterHelp("", "Add the number of matching keys.");
      case "zeros" ->
          new ParameterHelp(
              "",
              "Also rank and count keys whose count is 0: all keys of the namespace that pass the filters.");
      case "compare" -> new ParameterHelp("WITH", compare(form));
      case "k" -> new ParameterHelp("K", k(form));
      case "order" ->
          new ParameterHelp(
              "ORDER",
              form == QueryForm.FUNNEL
                  ? "any counts the users who took the steps in any order, which is exact. Default: sequence."
                  : form == QueryForm.TRENDING
                      ? "asc lists what falls. Default: desc."
                      : "asc ranks the lowest value first. Default: desc, or asc for a min metric.");
      case "ties" ->
          new ParameterHelp(
              "RANKS",
              "equal: give equal values the same rank: 1, 2, 2, 4. first: rank the key first that reached its value first; for max, min and last metrics. Default: rank them by key.");
      case "neighbors" ->
          new ParameterHelp(
              "N",
              "Show this many rows above and below the key, 0 to "
                  + RequestChecks.MAX_NEIGHBORS
                  + (form == QueryForm.COUNT ? "; only with --compare" : "")
                  + ". Default: 0.");
      case "page_size" ->
          new ParameterHelp(
              "N",
              "The rows per page, at most "
                  + Limits.RANKED_KEYS
                  + ", or all for the complete ranking as csv or tsv. Default: "
                  + QueryValidator.DEFAULT_PAGE_SIZE
                  + ".");
      case "page_token" ->
          new ParameterHelp(
              "TOKEN",
              "Continue after the page that printed this token. The other options must be the same.");
      case "min_count" ->
          new ParameterHelp(
              "N",
              "Omit rows with a lower count in the window; with --order asc, a lower usual count. Default: 10.");
      case "expected" ->
          new ParameterHelp(
              "",
              "Add the usual count of each hour or day, and the band outside which a count is unusual.");
      case "min_score" ->
          new ParameterHelp(
              "Z",
              "List counts that are at least Z standard deviations from the usual, 1 to 100. Default: 3.");
      case "baseline_hours" ->
          new ParameterHelp(
              "HOURS",
              "Compare an hour with this many hours right before it, 1 to "
                  + RequestChecks.MAX_BASELINE_HOURS
                  + ". Default: the same hour in up to 4 earlier weeks or days, or 24 if those have no counts.");
      case "allow_partial" ->
          new ParameterHelp(
              "",
              "If ranges are missing, print the result of the others, and exit with 1. Also accept a result that may lack increments over the cardinality limit of a label.");
      case "require_complete" ->
          new ParameterHelp(
              "", "Wait for missing ranges, and fail if they stay missing. This is the default.");
      default -> throw new IllegalArgumentException("the parameter " + parameter + " has no help");
    };
  }

  private static String window(QueryForm form) {
    return switch (form) {
      case TRENDING -> "The window: hour, day or week. Default: hour.";
      case SERIES -> "Instead of --last: hour, day, week, month, quarter, year or all.";
      default -> "The window: hour, day, week, month, quarter, year or all. Default: all.";
    };
  }

  private static String last(QueryForm form) {
    return form == QueryForm.SERIES
        ? "Instead of --start: the length of the series, such as 48h. Default: 1d, or all time with a step of week, month, quarter or year."
        : "Instead of --window: a sliding span of at most 400 days, such as 90s or 7d. The result states the whole buckets that it covers.";
  }

  private static String at(QueryForm form) {
    String time =
        "Or a time in the window, for example 2012-07-04, 2012-07-04T07, 2012-07-04T07:15:00Z or epoch milliseconds; without an offset, in the namespace's time zone.";
    return form == QueryForm.TRENDING
        ? "current: the open window (default). sealed: the latest final one. " + time
        : "current: the open window. sealed: the latest final one (default). "
            + time
            + " With --last, the end of the span (default: now).";
  }

  private static String by(QueryForm form) {
    return switch (form) {
      case TOP, TRENDING ->
          "Rank the values of a label or an attribute instead of keys: country, or category:1 for the first level of its paths. country,key ranks the keys within each value."
              + (form == QueryForm.TOP ? " Also hour_of_day or weekday." : "");
      case RANKING -> "Rank label values instead of keys: country, or country,device for pairs.";
      case SERIES ->
          "Show one series per value of a label: country. key shows the top keys of each step; see --top.";
      default ->
          "Group by labels or attributes, such as country or country,device, by hour_of_day or by weekday.";
    };
  }

  private static String step(QueryForm form) {
    if (form == QueryForm.ANOMALIES) {
      return "The step: hour or day. Default: hour.";
    }
    return "Group by time: bucket (the metric's base resolution), minute, hour, day, week, month, quarter, year, or a length such as 5m or 6h."
        + switch (form) {
          case SERIES ->
              " Default: auto, which is the shortest of hour, day and month that is retained for the whole time.";
          case COHORTS -> " Default: month.";
          default -> "";
        };
  }

  private static String compare(QueryForm form) {
    return "Compare with an earlier time. week: the same hours a week before. period: the time right before. year: the same weekday or months a year before. For a window in progress, only the elapsed part is compared. previous: like period, but the whole earlier window. Except in a series, --where can filter by the earlier count: 'compared.purchases>0'."
        + (form == QueryForm.RANK
            ? " Without a value: the rank in the whole previous window or span."
            : "");
  }

  private static String k(QueryForm form) {
    return switch (form) {
      case TOP, TRENDING ->
          "The number of rows, 1 to "
              + Limits.RANKED_KEYS
              + ". Default: 10"
              + (form == QueryForm.TOP ? ", or all with --key." : ".");
      case ANOMALIES -> "List only the K most unusual steps, 1 to 1000. Default: 1000.";
      default ->
          "The maximum number of label values or keys with --by, 1 to " + Limits.RANKED_KEYS + ".";
    };
  }
}
