package org.tallyring.query.text;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Iterables;
import com.google.protobuf.Timestamp;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.proto.v1.Baseline;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.DirectLookups;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.scan.LabelGroups;

/**
 * The result of a query as a JSON document of maps, lists, strings, numbers and booleans. Counts
 * are {@code Long}s, or {@code BigDecimal}s for a metric with a scale, which {@code numbers=text}
 * writes as strings; ranks are {@code Integer}s where they fit.
 */
public final class ResultDocument {

  private final QueryRequest request;
  private final QueryResponse response;
  private final ResultAmounts amounts;
  private final Function<Timestamp, String> boundaries;

  private ResultDocument(QueryRequest request, QueryResponse response) {
    this.request = request;
    this.response = response;
    this.amounts = new ResultAmounts(response);
    this.boundaries = MetadataFields.boundaries(response.getLabel());
  }

  public static Map<String, @Nullable Object> of(QueryRequest request, QueryResponse response) {
    return new ResultDocument(request, response).document();
  }

  private Map<String, @Nullable Object> document() {
    Map<String, @Nullable Object> document = MetadataFields.of(response.getLabel());
    document.put("namespace", response.getNamespace());
    document.put("metric", response.getMetric());
    if (isOfOneKey() || isRank()) {
      document.put("id", (isRank() ? request.getRankOf() : request.getKeys(0)).toStringUtf8());
    }
    if (isOfOneKey()) {
      details(document, response.getTotal());
    }
    if (response.hasBaseline()) {
      Baseline baseline = response.getBaseline();
      document.put("baseline_hours", (int) baseline.getHours());
      if (baseline.getWeeks() > 0) {
        document.put("baseline_weeks", baseline.getWeeks());
      }
      document.put("baseline_start", boundaries.apply(baseline.getStartTime()));
    }
    Map<String, @Nullable Object> compared =
        response.hasCompared() ? MetadataFields.of(response.getCompared().getLabel()) : null;
    switch (response.getDimensionsCount() == 0
        ? Dimension.Kind.KIND_UNSPECIFIED
        : response.getDimensions(0).getKind()) {
      case KIND_KEY -> ranking(document, compared);
      case KIND_LABEL -> {
        if (RequestChecks.hasRankOfValue(request)) {
          document.put("by", response.getDimensions(0).getName());
          document.put("value", request.getRankOfValue());
          rank(document, response.getTotal(), compared);
        } else {
          total(document, compared);
        }
      }
      case KIND_TIME -> {
        nested(document, response.getTotal(), 0);
        if (compared != null) {
          document.put("compared", compared);
        }
      }
      case KIND_COHORT -> document.put("cohorts", list(response.getTotal(), this::cohort));
      case KIND_FUNNEL_STEP -> {
        document.put(
            "resolution",
            request.getAnyOrder() ? null : MetadataFields.bucket(response.getLabel()));
        document.put("steps", list(response.getTotal(), ResultDocument::funnelStep));
      }
      default -> total(document, compared);
    }
    if (response.getUnfilteredMetricsCount() > 0) {
      document.put("unfiltered_metrics", List.copyOf(response.getUnfilteredMetricsList()));
    }
    if (RequestChecks.isPaged(request)) {
      document.put(
          "next_page_token",
          response.getNextPageToken().isEmpty() ? null : response.getNextPageToken());
    }
    List<String> notes = new ArrayList<>(response.getNotesList());
    EmptyResult.labelFilters(request, response)
        .ifPresent(filters ->
            notes.add(
                "where: "
                    + EmptyResult.text(filters)
                    + " (expected: what was counted in this time; top-k?by="
                    + filters.get(0).getName()
                    + " shows which values there are)"));
    if (!notes.isEmpty()) {
      document.put("note", String.join(". ", notes));
    }
    return document;
  }

  private boolean isRank() {
    return !request.getRankOf().isEmpty();
  }

  private boolean isOfOneKey() {
    return request.getKeysCount() == 1
        && response.getDimensionsList().stream()
            .noneMatch(dimension -> dimension.getKind() == Dimension.Kind.KIND_KEY);
  }

  /** A total or a count, alone or with the rows that it is split into. */
  private void total(
      Map<String, @Nullable Object> document, @Nullable Map<String, @Nullable Object> compared) {
    QueryRow root = response.getTotal();
    boolean split = response.getDimensionsCount() > 0;
    if (isOfOneKey()) {
      document.put("count", amounts.of(root));
    }
    if (split) {
      nested(document, root, 0);
      document.put(
          "others", response.getLabel().getValues() ? null : amounts.of(response.getOthers()));
    }
    if (split || !isOfOneKey()) {
      document.put("total", amounts.of(root));
    }
    if (split
        || (request.getWhereCount() > 0 && !RequestChecks.isCompared(request))
        || response.getUnknown() != 0) {
      document.put("unknown", amounts.of(response.getUnknown()));
    }
    measures(document, root);
    if (compared != null) {
      compared.put("total", amounts.of(root.getCompared()));
      document.put("compared", measures(compared, root.getCompared()));
    }
  }

  private void ranking(
      Map<String, @Nullable Object> document, @Nullable Map<String, @Nullable Object> compared) {
    QueryRow root = response.getTotal();
    if (isRank()) {
      rank(document, root, compared);
      return;
    }
    if (RequestChecks.isPaged(request) || request.getRanksOfCount() > 0) {
      document.put("total", narrowToInt(root.getKeys()));
    } else if (response.hasTotalCount() && !request.hasTrend() && !request.getEachKey()) {
      document.put("total_count", amounts.of(response.getTotalCount()));
    }
    if (request.getCountKeys()) {
      document.put("keys", narrowToInt(root.getKeys()));
    }
    if (compared != null) {
      if (response.getCompared().hasTotalCount() && request.getRanksOfCount() == 0) {
        compared.put("total_count", amounts.of(response.getCompared().getTotalCount()));
      }
      if (request.getCountKeys()) {
        compared.put("keys", narrowToInt(root.getCompared().getKeys()));
      }
      document.put("compared", compared);
    }
    nested(document, root, 0);
  }

  /** The fields of the rank of one key or label value in a group. */
  private void rank(
      Map<String, @Nullable Object> fields,
      QueryRow group,
      @Nullable Map<String, @Nullable Object> compared) {
    List<QueryRow> rows = group.getRowsList();
    int own = Iterables.indexOf(rows, row -> RequestChecks.isRequested(request, row));
    QueryRow row = rows.get(own);
    fields.put("rank", narrowToInt(row.getRank()));
    fields.put("total", narrowToInt(group.getKeys()));
    counts(fields, row);
    if (isRank()) {
      details(fields, row);
    }
    if (request.getComparePrevious()) {
      fields.put(
          "previous_rank", row.hasCompared() ? narrowToInt(row.getCompared().getRank()) : null);
    } else if (compared != null && row.hasCompared()) {
      compared.put("rank", narrowToInt(row.getCompared().getRank()));
      fields.put("compared", counts(compared, row.getCompared()));
    }
    Function<QueryRow, Map<String, @Nullable Object>> neighbor =
        isRank() ? this::item : each -> group("value", each.getValue(), each, 0);
    fields.put("above", rows.subList(0, own).stream().map(neighbor).toList());
    fields.put("below", rows.subList(own + 1, rows.size()).stream().map(neighbor).toList());
  }

  /** Adds the rows of a dimension to the fields of their parent. */
  private void nested(Map<String, @Nullable Object> fields, QueryRow parent, int depth) {
    if (depth == response.getDimensionsCount()) {
      return;
    }
    if (parent.getTiesOmitted()) {
      fields.put("ties_omitted", true);
    }
    Dimension dimension = response.getDimensions(depth);
    switch (dimension.getKind()) {
      case KIND_KEY -> fields.put("items", list(parent, this::item));
      case KIND_TIME ->
          fields.put(
              request.hasAnomalies() ? "items" : "points",
              list(
                  parent, row -> group("start", boundaries.apply(row.getStartTime()), row, depth)));
      default -> {
        fields.put("by", dimension.getName());
        fields.put("rows", list(parent, row -> group("value", row.getValue(), row, depth)));
      }
    }
  }

  private Map<String, @Nullable Object> group(String field, String name, QueryRow row, int depth) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put(field, name);
    if (row.getValuesCount() > 0) {
      Map<String, String> values = new LinkedHashMap<>();
      LabelGroups.names(response.getDimensions(depth).getName())
          .forEach(label -> values.put(label, row.getValues(values.size())));
      fields.put("values", values);
    }
    if (isRank() && depth == response.getDimensionsCount() - 2) {
      rank(fields, row, new LinkedHashMap<>());
      return fields;
    }
    Dimension.Kind kind = response.getDimensions(depth).getKind();
    // Released breakdowns have no ranks, and released series only the compared count.
    boolean ranked =
        kind == Dimension.Kind.KIND_LABEL
            && !DirectLookups.isPlain(
                request.toBuilder().clearBy().clearK().clearKeys().clearWhere());
    counts(fields, row);
    if (RequestChecks.hasExpected(request)) {
      fields.put("expected", amounts.usual(row, QueryRow::getExpected));
    }
    if (request.getExpected() && !request.hasAnomalies()) {
      fields.put("low", amounts.usual(row, QueryRow::getLow));
      fields.put("high", amounts.usual(row, QueryRow::getHigh));
    }
    if (ranked) {
      fields.put("rank", narrowToInt(row.getRank()));
    }
    if (row.hasCompared()) {
      Map<String, @Nullable Object> compared = compared(row, ranked);
      if (kind == Dimension.Kind.KIND_TIME) {
        fields.put("compared_count", amounts.of(row.getCompared()));
      }
      if (kind != Dimension.Kind.KIND_TIME || compared.size() > 1) {
        fields.put("compared", compared);
      }
    }
    nested(fields, row, depth + 1);
    return fields;
  }

  private Map<String, @Nullable Object> item(QueryRow row) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    boolean named = request.getRanksOfCount() > 0 || request.getEachKey();
    fields.put(named ? "key" : "id", row.getKey().toStringUtf8());
    fields.put("count", amounts.of(row));
    if (!request.getEachKey()) {
      fields.put("rank", narrowToInt(row.getRank()));
    }
    measures(fields, row);
    details(fields, row);
    if (row.hasCompared()) {
      fields.put("compared", compared(row, true));
    }
    return fields;
  }

  /** Adds the shown attributes of a key, and its ranks within their values. */
  private void details(Map<String, @Nullable Object> fields, QueryRow row) {
    if (request.getShowCount() > 0) {
      Map<String, @Nullable Object> attributes = new LinkedHashMap<>();
      for (String name : request.getShowList()) {
        AttributeValue value = row.getAttributesMap().get(name);
        attributes.put(
            name,
            value == null
                ? null
                : value.getList() ? List.copyOf(value.getValuesList()) : value.getValues(0));
      }
      fields.put("attributes", attributes);
    }
    if (!request.getWithin().isEmpty() && (!isRank() || RequestChecks.isRequested(request, row))) {
      fields.put(
          "within",
          row.getWithinList().stream()
              .map(rank ->
                  ImmutableMap.of(
                      "value",
                      rank.getValue(),
                      "rank",
                      narrowToInt(rank.getRank()),
                      "total",
                      narrowToInt(rank.getTotal())))
              .toList());
    }
  }

  private Map<String, @Nullable Object> compared(QueryRow row, boolean ranked) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    if (ranked) {
      fields.put("rank", narrowToInt(row.getCompared().getRank()));
    }
    return counts(fields, row.getCompared());
  }

  private Map<String, @Nullable Object> counts(Map<String, @Nullable Object> fields, QueryRow row) {
    fields.put("count", amounts.of(row));
    return measures(fields, row);
  }

  /** Adds a row's measures other than its count. */
  private Map<String, @Nullable Object> measures(
      Map<String, @Nullable Object> fields, QueryRow row) {
    if (row.hasSamplingError()) {
      fields.put("sampling_error", amounts.samplingError(row));
    }
    if (row.hasBaselineCount()) {
      fields.put("baseline_count", amounts.of(row.getBaselineCount()));
      fields.put("baseline_mean", amounts.baselineMean(row));
      fields.put("expected", amounts.usual(row, QueryRow::getExpected));
      fields.put("change_percent", changePercent(row).orElse(null));
    }
    if (row.hasScoreMicros() || request.hasRatio() || request.getScoreCount() > 0) {
      fields.put(
          "score", row.hasScoreMicros() ? CriterionText.decimal(row.getScoreMicros()) : null);
    }
    if (row.getIncludedCount() > 0) {
      Map<String, @Nullable Number> included = new LinkedHashMap<>();
      for (int i = 0; i < row.getIncludedCount(); i++) {
        included.put(request.getInclude(i), amounts.included(row, i));
      }
      fields.put("included", included);
    }
    if (row.hasKeys() && request.getCountKeys()) {
      fields.put("keys", narrowToInt(row.getKeys()));
    }
    return fields;
  }

  /** How far a count is from the usual one, to one decimal; empty if that is 0 or unknown. */
  public static Optional<Double> changePercent(QueryRow row) {
    return row.getExpected() > 0
        ? Optional.of(Math.round(1_000 * ((double) row.getCount() / row.getExpected() - 1)) / 10.0)
        : Optional.empty();
  }

  private Map<String, @Nullable Object> cohort(QueryRow cohort) {
    Map<String, @Nullable Object> fields =
        users("start", boundaries.apply(cohort.getStartTime()), cohort);
    fields.put(
        "periods",
        list(cohort, period -> users("start", boundaries.apply(period.getStartTime()), period)));
    return fields;
  }

  private static Map<String, @Nullable Object> funnelStep(QueryRow step) {
    Map<String, @Nullable Object> fields = users("metric", step.getValue(), step);
    if (step.hasUncertain()) {
      fields.put("uncertain", step.getUncertain());
    }
    return fields;
  }

  private static Map<String, @Nullable Object> users(String field, String name, QueryRow row) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put(field, name);
    fields.put("users", row.getCount());
    return fields;
  }

  private static List<Map<String, @Nullable Object>> list(
      QueryRow parent, Function<QueryRow, Map<String, @Nullable Object>> fields) {
    return parent.getRowsList().stream().map(fields).toList();
  }

  private static Number narrowToInt(long number) {
    if (number == (int) number) {
      return (int) number;
    }
    return number;
  }
}
