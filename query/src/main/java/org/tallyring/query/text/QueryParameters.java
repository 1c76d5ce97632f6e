package org.tallyring.query.text;

import com.google.common.collect.ImmutableMap;
import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.time.QueryTimes;
import org.tallyring.proto.time.TimeText;
import org.tallyring.proto.v1.Align;
import org.tallyring.proto.v1.Anomalies;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.FilterScope;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Ties;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Selections;
import org.tallyring.query.plan.Cycle;
import org.tallyring.query.plan.QueryErrors;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.topology.window.TimeSelection;

/** Parses the parameters of a query. REST and the CLI spell them the same way. */
final class QueryParameters {

  private static final List<String> WINDOWS =
      List.of("hour", "day", "week", "month", "quarter", "year", "all");
  private static final List<String> STEPS =
      List.of("bucket", "minute", "hour", "day", "week", "month", "quarter", "year");
  private static final ImmutableMap<String, String> STEP_ALIASES =
      ImmutableMap.of("1w", "week", "1y", "year");
  private static final String TIME_RULE =
      "a time in the years 1 to 9999, such as 2012-07-04, 2012-07-04T07, 2012-07-04T07:15:00Z or the epoch milliseconds 1341386100000";

  /** Grafana's default format of several values, which would be one value that matches nothing. */
  private static final Pattern BRACED_LIST = Pattern.compile("[\\w-]+!?=\\{[^\",}]*,[^\"}]*}");

  private final Map<String, List<String>> values;
  private final QueryRequest.Builder request = QueryRequest.newBuilder();

  QueryParameters(Map<String, List<String>> values) {
    this.values = values;
  }

  QueryRequest.Builder parse() {
    window(request.getWindowBuilder());
    text("metric").ifPresent(request::setMetric);
    all("key").forEach(key -> request.addKeys(ByteString.copyFromUtf8(key)));
    all("where").forEach(this::where);
    bytes("prefix").ifPresent(request::setPrefix);
    bytes("contains").ifPresent(request::setContains);
    bytes("search").ifPresent(request::setSearchBytes);
    all("except").forEach(key -> request.addExcept(ByteString.copyFromUtf8(key)));
    choice("filter_scope", "all", "metric")
        .ifPresent(
            scope -> request.setFilterScope(FilterScope.valueOf(constant("FILTER_SCOPE_", scope))));
    request.addAllBy(names("by")).addAllInclude(names("include")).addAllFunnel(names("steps"));
    text("step").ifPresent(this::step);
    request.addAllShow(new LinkedHashSet<>(names("show")));
    text("within").ifPresent(request::setWithin);
    request.setAllLevels(choice("levels", "all").isPresent());
    request.setTopOverall(choice("top", "overall").isPresent());
    text("score").ifPresent(score -> parsed("score", () -> CriterionText.rankBy(score, request)));
    if (text("compare").equals(Optional.of("previous"))) {
      request.setComparePrevious(true);
    } else {
      choice("compare", "week", "period", "year")
          .ifPresent(
              with -> request.setCompare(CompareWith.valueOf(constant("COMPARE_WITH_", with))));
    }
    number("k", ErrorReason.ERROR_REASON_BAD_K, "1.." + Limits.RANKED_KEYS)
        .ifPresent(request::setK);
    (request.getFunnelCount() > 0 && !List.of("asc", "desc").contains(text("order").orElse(""))
            ? choice("order", "sequence", "any")
            : choice("order", "asc", "desc"))
        .ifPresent(order ->
            request
                .setAnyOrder(order.equals("any"))
                .setAscending(order.equals("asc"))
                .setDescending(order.equals("desc")));
    choice("ties", "equal", "first")
        .ifPresent(ties -> request.setTies(Ties.valueOf(constant("TIES_", ties))));
    number("offset", ErrorReason.ERROR_REASON_BAD_PARAMETER, "0.." + Integer.MAX_VALUE)
        .ifPresent(request::setOffset);
    bytes("rank_of").ifPresent(request::setRankOf);
    bytes("value").ifPresent(request::setRankOfValueBytes);
    all("ranks_of").forEach(key -> request.addRanksOf(ByteString.copyFromUtf8(key)));
    if (!all("counts_of").isEmpty() && !all("key").isEmpty()) {
      throw QueryErrors.conflict("counts_of", "key");
    }
    all("counts_of").forEach(key -> request.setEachKey(true).addKeys(ByteString.copyFromUtf8(key)));
    number("neighbors", ErrorReason.ERROR_REASON_BAD_PARAMETER, "0.." + RequestChecks.MAX_NEIGHBORS)
        .ifPresent(request::setNeighbors);
    if (text("page_size").equals(Optional.of(CompleteRanking.ALL))) {
      request.setPageSize(Limits.RANKED_KEYS);
    } else {
      number("page_size", ErrorReason.ERROR_REASON_BAD_SIZE, "at least 1")
          .ifPresent(request::setPageSize);
    }
    text("page_token").ifPresent(request::setPageToken);
    if (flag("trending")) {
      request.getTrendBuilder();
    }
    text("min_count")
        .ifPresent(text -> {
          if (!FilterText.isNumber(text)) {
            throw QueryErrors.invalid("min_count", text, "a number above 0");
          }
          request.getTrendBuilder().setDecimalMinCount(text);
        });
    number(
            "baseline_hours",
            ErrorReason.ERROR_REASON_BAD_PARAMETER,
            "1.." + RequestChecks.MAX_BASELINE_HOURS)
        .ifPresent(hours -> request.getTrendBuilder().setBaselineHours(hours));
    if (flag("anomalies")) {
      request.setAnomalies(Anomalies.getDefaultInstance());
    }
    text("min_score")
        .ifPresent(text -> {
          if (!FilterText.isNumber(text)) {
            throw QueryErrors.invalid("min_score", text, "1..100");
          }
          request.getAnomaliesBuilder().setMinScore(Double.parseDouble(text));
        });
    return request
        .setExpected(flag("expected"))
        .setCountKeys(flag("keys"))
        .setZeros(flag("zeros"))
        .setCohorts(flag("cohorts"))
        .setAllowPartial(flag("allow_partial"))
        .setRequireComplete(flag("require_complete"));
  }

  private void where(String text) {
    if (BRACED_LIST.matcher(text).matches()) {
      throw QueryErrors.invalid(
          "where",
          text,
          "a list such as country in (DE,FR), in Grafana country in (${country:csv}); for one value with braces, country in (\"{DE,FR}\")");
    }
    request.addAllWhere(parsed("where", () -> FilterText.parse(text)));
  }

  private void step(String text) {
    String name = STEP_ALIASES.getOrDefault(text, text);
    if (name.equals("auto")) {
      request.setStep(Window.WINDOW_HOUR).setAutoStep(true);
    } else if (STEPS.contains(name)) {
      request.setStep(Window.valueOf(constant("WINDOW_", name)));
    } else if (TimeSelection.isSpan(SpanText.length(text))) {
      Selections.withStep(request, SpanText.length(text));
    } else {
      throw badWindow(
          "step",
          text,
          "auto, "
              + String.join(", ", STEPS)
              + ", or a length of "
              + TimeSelection.SPAN_RULE
              + " such as 5m, 6h or 2d");
    }
  }

  static boolean groupsOnlyByTime(QueryRequest.Builder request) {
    return request.getByList().stream()
        .allMatch(by -> Arrays.stream(Cycle.values()).anyMatch(cycle -> cycle.text().equals(by)));
  }

  private void window(WindowSelector.Builder window) {
    exclude("last", "window");
    exclude("start", "window", "last", "at");
    exclude("end", "window", "at");
    choice(ErrorReason.ERROR_REASON_BAD_WINDOW, "window", WINDOWS)
        .ifPresent(kind -> window.setWindow(Window.valueOf(constant("WINDOW_", kind))));
    text("start")
        .ifPresent(start ->
            window
                .setStartTime(time("start", start, TIME_RULE))
                .setLocalStart(!TimeText.hasOffset(start)));
    text("end")
        .ifPresent(end ->
            window.setEndTime(time("end", end, TIME_RULE)).setLocalEnd(!TimeText.hasOffset(end)));
    text("last").ifPresent(last -> setLast(window, SpanText.parse("last", last)));
    text("at")
        .ifPresent(at -> {
          switch (at) {
            case "current" -> window.setCurrent(true);
            case "sealed" -> window.setSealed(true);
            default ->
                window
                    .setTime(time("at", at, "current, sealed or " + TIME_RULE))
                    .setLocal(!TimeText.hasOffset(at));
          }
        });
    if (choice("align", "around").isPresent()) {
      if (!window.hasLast() && !Selections.isDateRange(window.build())) {
        throw badWindow("align", "around", "only together with last or start");
      }
      window.setAlign(Align.ALIGN_AROUND);
    }
  }

  /** Turns a selector into a span. An existing end time becomes the end of the span. */
  static void setLast(WindowSelector.Builder window, Duration length) {
    window.setLast(ProtoTimes.duration(length));
    if (window.hasEndTime()) {
      window
          .setTime(window.getEndTime())
          .setLocal(window.getLocalEnd())
          .clearEndTime()
          .clearLocalEnd();
    }
  }

  private void exclude(String name, String... others) {
    for (String other : others) {
      if (values.containsKey(name) && values.containsKey(other)) {
        throw badWindow(
            name, text(name).orElse(""), "either " + name + " or " + other + ", not both");
      }
    }
  }

  private static Timestamp time(String name, String text, String rule) {
    try {
      return QueryTimes.of(TimeText.parse(text).toEpochMilli());
    } catch (DateTimeException malformed) {
      throw badWindow(name, text, TimeText.expected(text, rule));
    }
  }

  private static String constant(String prefix, String name) {
    return prefix + name.toUpperCase(Locale.ROOT);
  }

  private List<String> all(String name) {
    return values.getOrDefault(name, List.of());
  }

  private List<String> names(String name) {
    return all(name).stream().flatMap(list -> CriterionText.names(list).stream()).toList();
  }

  private Optional<String> text(String name) {
    List<String> given = all(name);
    return given.isEmpty() ? Optional.empty() : Optional.of(given.get(0));
  }

  private Optional<ByteString> bytes(String name) {
    Optional<ByteString> bytes = text(name).map(ByteString::copyFromUtf8);
    bytes.ifPresent(given -> RequestChecks.checkKey(name, given));
    return bytes;
  }

  private boolean flag(String name) {
    return choice(name, "true", "false").equals(Optional.of("true"));
  }

  private Optional<String> choice(String name, String... choices) {
    return choice(ErrorReason.ERROR_REASON_BAD_PARAMETER, name, List.of(choices));
  }

  private Optional<String> choice(ErrorReason reason, String name, List<String> choices) {
    Optional<String> value = text(name);
    if (value.isPresent() && !choices.contains(value.get())) {
      int last = choices.size() - 1;
      throw QueryErrors.invalid(
          reason,
          name,
          value.get(),
          (last == 0 ? "" : String.join(", ", choices.subList(0, last)) + " or ")
              + choices.get(last));
    }
    return value;
  }

  private Optional<Integer> number(String name, ErrorReason reason, String expected) {
    try {
      return text(name).map(Integer::valueOf);
    } catch (NumberFormatException malformed) {
      throw QueryErrors.invalid(reason, name, text(name).orElse(""), expected);
    }
  }

  private static <T> T parsed(String name, Supplier<T> parser) {
    try {
      return parser.get();
    } catch (IllegalArgumentException malformed) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_PARAMETER, name, String.valueOf(malformed.getMessage()));
    }
  }

  private static RuntimeException badWindow(String name, String value, String expected) {
    return QueryErrors.invalid(ErrorReason.ERROR_REASON_BAD_WINDOW, name, value, expected);
  }
}
