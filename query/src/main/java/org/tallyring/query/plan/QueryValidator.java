package org.tallyring.query.plan;

import com.google.common.collect.ImmutableSortedSet;
import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.criterion.AttributeGrouping;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Condition;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.namespace.MetricErrors;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.time.QueryTimes;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.FilterScope;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.ScoreTerm;
import org.tallyring.proto.v1.Ties;
import org.tallyring.proto.v1.Window;
import org.tallyring.query.scan.CountConditions;
import org.tallyring.query.scan.LabelGroups;
import org.tallyring.query.scan.Scan;
import org.tallyring.query.usual.UsualHistory;
import org.tallyring.topology.name.NameRules;

/** Checks a query against its namespace, and decides which counts shards read for it. */
public final class QueryValidator {

  /** The rows of a page whose size is not given. */
  public static final int DEFAULT_PAGE_SIZE = 100;

  /** The rows of a ranking whose size is not given. */
  public static final int DEFAULT_K = 10;

  private static final String KEY = "key";
  private static final int MAX_GROUPED_ATTRIBUTES = 4;

  private final QueryRequest request;
  private final NamespaceDefinition namespace;
  private final Map<String, MetricDefinition> metrics = new LinkedHashMap<>();
  private final MetricDefinition metric;
  private final List<Filter> labelFilters = new ArrayList<>();
  private final List<Filter> conditions = new ArrayList<>();
  private final ScanPlan.Builder scan = ScanPlan.newBuilder();
  private final List<Dimension> dimensions = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private @Nullable Cycle cycle;

  private QueryValidator(QueryRequest request, NamespaceDefinition namespace) {
    this.request = request;
    this.namespace = namespace;
    String name =
        request.getFunnelCount() > 0
            ? request.getFunnel(0)
            : request.getMetric().isEmpty()
                ? namespace.getMetrics(0).getName()
                : request.getMetric();
    metric = read("metric", name);
  }

  /**
   * The plan of a query that has passed {@link RequestChecks}.
   *
   * @throws io.grpc.StatusRuntimeException with the reason why it is invalid
   */
  public static QueryPlan validate(QueryRequest request, NamespaceDefinition namespace) {
    QueryTimes.check(request.getWindow());
    return new QueryValidator(request, namespace).plan();
  }

  private QueryPlan plan() {
    request.getWhereList().forEach(this::classify);
    group();
    checkRankOfValue();
    checkShown();
    scan.addColumns(column(metric, true));
    request.getFunnelList().stream()
        .skip(1)
        .forEach(step -> scan.addColumns(column(read("steps", step), true)));
    List<Integer> included =
        request.getIncludeList().stream()
            .map(name -> index(levelOrCount("include", name)))
            .toList();
    score();
    addVariances();
    scan.setOutputs(scan.getColumnsCount());
    conditions.forEach(this::addCondition);
    zeros();
    if (!request.getSearch().isEmpty()) {
      scan.setSearch(request.getSearch());
    }
    scan.addAllKeys(new LinkedHashSet<>(request.getKeysList()))
        .setPrefix(request.getPrefix())
        .setContains(request.getContains())
        .addAllExcept(
            ImmutableSortedSet.copyOf(
                ByteString.unsignedLexicographicalComparator(), request.getExceptList()))
        .setAscending(
            request.getAscending()
                || (metric.hasMin() && !scan.hasScoring() && !request.getDescending()))
        .setFirstTies(request.getTies() == Ties.TIES_FIRST)
        .setCountKeys(request.getCountKeys());
    List<String> unfiltered = checkLabels();
    StrategyChecks.check(request, scan, metrics, dimensions.size());
    noteIgnoredOptions();
    if (request.getWindow().hasStartTime()
        && request.getWindow().getStartTime().equals(Timestamp.getDefaultInstance())) {
      note(
          "the start is 1970-01-01, which is also the value of an unset time, such as a JavaScript Date in grpc-js");
    }
    return new QueryPlan(
        request,
        namespace,
        List.copyOf(metrics.values()),
        scan.build(),
        List.copyOf(dimensions),
        cycle,
        included,
        k(),
        unfiltered,
        List.copyOf(notes));
  }

  private Optional<MetricDefinition> find(String name) {
    return namespace.getMetricsList().stream()
        .filter(each -> each.getName().equals(name))
        .findFirst();
  }

  /** Looks a metric up, and notes that the query reads it. */
  private MetricDefinition read(String option, String name) {
    MetricDefinition found =
        find(name)
            .orElseThrow(() -> {
              String violation = NameRules.violation("metric", name);
              return name.isEmpty()
                  ? QueryErrors.invalid(option, "no metric", "the name of one")
                  : violation == null
                      ? MetricErrors.notFound(name, namespace.getMetricsList().stream())
                      : Errors.invalid(ErrorReason.ERROR_REASON_BAD_NAME, option, violation);
            });
    metrics.put(name, found);
    return found;
  }

  private void classify(Filter filter) {
    String name = filter.getName();
    boolean numeric =
        filter.getValuesList().stream().allMatch(value -> FilterText.integer(value).isPresent());
    boolean isLabel =
        namespace.getMetricsList().stream().anyMatch(each -> each.getLabelsList().contains(name));
    if (namespace.getAttributesList().contains(name)) {
      if (FilterText.isOrdering(filter.getOperator())) {
        throw QueryErrors.invalid(
            "where", FilterText.format(filter), "=, !=, in or under, for an attribute");
      }
      scan.addAttributeFilters(filter);
      return;
    }
    if (filter.getOperator() == Filter.Operator.OPERATOR_UNDER) {
      throw unknownAttribute("where", name);
    }
    if (FilterText.isOrdering(filter.getOperator()) && isLabel) {
      throw QueryErrors.invalid("where", FilterText.format(filter), "=, != or in, for a label");
    }
    if (find(name).isPresent()
        || name.startsWith(FilterText.COMPARED)
        || name.endsWith(FilterText.ALL)
        || FilterText.isOrdering(filter.getOperator())
        || (numeric && !isLabel && request.getRankKeys())) {
      if (!filter.getValuesList().stream().allMatch(FilterText::isNumber)) {
        throw QueryErrors.invalid(
            "where",
            FilterText.format(filter),
            "after the name of a metric one of >= <= > < = != and an integer");
      }
      conditions.add(filter);
    } else {
      labelFilters.add(filter);
    }
  }

  private void group() {
    boolean byKey =
        request.getRankKeys() || request.getEachKey() || RequestChecks.hasRanks(request);
    for (String by : request.getByList()) {
      Optional<Cycle> named =
          Arrays.stream(Cycle.values()).filter(each -> each.text().equals(by)).findFirst();
      boolean isAttribute =
          namespace.getAttributesList().contains(AttributeGrouping.parse(by).name());
      if (isAttribute || metric.getLabelsList().contains(by)) {
        if (LabelGroups.names(scan.getBy()).contains(by)) {
          throw QueryErrors.invalid("by", scan.getBy() + "," + by, "each label once");
        }
        if (scan.getBy().isEmpty()) {
          scan.setBy(by);
        } else {
          scan.setBy(scan.getBy() + "," + by);
        }
        if (isAttribute
            && scan.addByAttributes(by).getByAttributesCount() > MAX_GROUPED_ATTRIBUTES) {
          throw QueryErrors.invalid(
              "by", scan.getBy(), "at most " + MAX_GROUPED_ATTRIBUTES + " attributes");
        }
      } else if (named.isPresent()) {
        if (cycle != null
            || request.getStep() != Window.WINDOW_UNSPECIFIED
            || request.hasTrend()
            || RequestChecks.isPaged(request)) {
          throw QueryErrors.conflict(
              "by=" + by, "step, trending, pages or another grouping by time");
        }
        cycle = named.get();
      } else if (by.equals(KEY)) {
        byKey = true;
      } else {
        throw unknownLabel("by", by);
      }
    }
    boolean ranks = RequestChecks.isPaged(request) || request.hasTrend();
    scan.setRankKeys(byKey || (ranks && scan.getBy().isEmpty()));
    if (RequestChecks.isPaged(request) && byKey && !scan.getBy().isEmpty()) {
      throw QueryErrors.conflict(
          "page_size", "keys within label values; filter by one value instead");
    }
    if (request.getTopOverall() && scan.getRankKeys() && !scan.getBy().isEmpty()) {
      throw QueryErrors.conflict("top", "keys within label values; filter by one value instead");
    }
    addDimension(!scan.getBy().isEmpty(), Dimension.Kind.KIND_LABEL, scan.getBy());
    addDimension(request.getCohorts(), Dimension.Kind.KIND_COHORT, "");
    addDimension(request.getStep() != Window.WINDOW_UNSPECIFIED, Dimension.Kind.KIND_TIME, "");
    addDimension(cycle != null, Dimension.Kind.KIND_CYCLE, cycle == null ? "" : cycle.text());
    addDimension(scan.getRankKeys(), Dimension.Kind.KIND_KEY, "");
    addDimension(request.getFunnelCount() > 0, Dimension.Kind.KIND_FUNNEL_STEP, "");
    scan.setKind(
        request.getCohorts()
            ? ScanPlan.Kind.KIND_COHORTS
            : request.getFunnelCount() > 0 ? ScanPlan.Kind.KIND_FUNNEL : ScanPlan.Kind.KIND_GROUPS);
  }

  private void checkShown() {
    for (String name : request.getShowList()) {
      if (!namespace.getAttributesList().contains(name)) {
        throw unknownAttribute("show", name);
      }
    }
    if (!request.getWithin().isEmpty()
        && !namespace.getAttributesList().contains(request.getWithin())) {
      throw unknownAttribute("within", request.getWithin());
    }
    noteIgnored(
        request.getShowCount() > 0 && !scan.getRankKeys() && request.getKeysCount() != 1,
        "show",
        "keys in the result");
  }

  private RuntimeException unknownAttribute(String option, String name) {
    return QueryErrors.invalid(
        ErrorReason.ERROR_REASON_BAD_ATTRIBUTE, option, name, AttributeRules.declared(namespace));
  }

  private void checkRankOfValue() {
    if (!RequestChecks.hasRankOfValue(request)) {
      return;
    }
    if (scan.getRankKeys() || cycle != null) {
      throw QueryErrors.conflict("value", "a grouping by key or time");
    }
    String value = request.getRankOfValue();
    if (LabelGroups.values(LabelGroups.parse(value, scan.getBy())).size()
        != LabelGroups.names(scan.getBy()).size()) {
      throw QueryErrors.invalid(
          "value", value, "one value for each of " + scan.getBy() + ", separated by commas");
    }
  }

  private void addDimension(boolean present, Dimension.Kind kind, String name) {
    if (present) {
      dimensions.add(Dimension.newBuilder().setKind(kind).setName(name).build());
    }
  }

  private void score() {
    for (ScoreTerm term : request.getScoreList()) {
      scan.getScoringBuilder()
          .addColumns(index("score", term.getMetric()))
          .addWeightsMicros(ScaledOptions.weightMicros(term, read("score", term.getMetric())));
    }
    if (request.hasRatio()) {
      scan.getScoringBuilder()
          .setRatio(true)
          .addColumns(index("score", request.getRatio().getNumerator()))
          .addColumns(index("score", request.getRatio().getDenominator()))
          .addAllScales(
              ScaledOptions.scales(
                  read("score", request.getRatio().getNumerator()),
                  read("score", request.getRatio().getDenominator())));
    }
    if (request.hasTrend()) {
      scan.getScoringBuilder()
          .addColumns(0)
          .addColumns(scan.getColumnsCount())
          .addAllScales(ScaledOptions.scales(metric, metric))
          .setMinCount(ScaledOptions.minCount(request.getTrend(), metric));
      // Each reference period takes two columns; see UsualScoring.
      scan.addAllColumns(
          Collections.nCopies(
              2 * UsualHistory.DEFAULT_WEEKS,
              scan.getColumns(0).toBuilder().setBaseline(Period.getDefaultInstance()).build()));
    }
  }

  private void addVariances() {
    if (metric.getSampled()) {
      if (request.hasTrend()) {
        scan.addAllColumns(Variances.columns(scan.getColumns(scan.getColumnsCount() - 1)));
      }
      scan.addAllColumns(Variances.columns(scan.getColumns(0)));
    }
  }

  private void addCondition(Filter filter) {
    boolean ofEarlier = filter.getName().startsWith(FilterText.COMPARED);
    String name = filter.getName().substring(ofEarlier ? FilterText.COMPARED.length() : 0);
    ScanColumn.Builder column = levelOrCount("where", name).toBuilder();
    if (ofEarlier) {
      if (!RequestChecks.isCompared(request)) {
        throw QueryErrors.invalid("where", FilterText.format(filter), "only together with compare");
      }
      if (cycle != null || request.getStep() != Window.WINDOW_UNSPECIFIED) {
        throw QueryErrors.conflict("where=" + FilterText.format(filter), "a grouping by time");
      }
      column.setBaseline(Period.getDefaultInstance());
    }
    int index = index(column.build());
    scan.addConditions(
        Condition.newBuilder()
            .setColumn(index)
            .setFilter(ScaledOptions.condition(filter, read("where", column.getMetric()))));
  }

  private void zeros() {
    // A ratio of 0 is always ranked, and no growth of 0 is.
    boolean applies =
        (scan.getRankKeys() || request.getCountKeys())
            && !request.hasRatio()
            && !request.hasTrend();
    if (!request.getZeros()) {
      if (applies && conditionsAdmitZero()) {
        note(
            "keys whose "
                + (scan.hasScoring() ? "score" : "count")
                + " is 0 are omitted even if they meet the conditions; zeros=true (--zeros) includes them");
      }
    } else if (!Scan.labelsOf(scan).isEmpty() && (scan.getRankKeys() || request.getCountKeys())) {
      // A range would have to list its keys under label values that only other ranges have.
      throw QueryErrors.conflict("zeros", "by=" + scan.getBy() + "; filter by one value instead");
    } else if (applies || !scan.getBy().isEmpty()) {
      scan.setZeros(true);
    } else {
      noteIgnored(true, "zeros", "a ranking or number of keys by count or weighted sum");
    }
  }

  /** Whether a condition admits 0, and none rules it out for a count that keys are ranked by. */
  private boolean conditionsAdmitZero() {
    List<Integer> ranked = scan.hasScoring() ? scan.getScoring().getColumnsList() : List.of(0);
    Predicate<Condition> admits = each -> CountConditions.predicate(each.getFilter()).test(0);
    return ranked.stream().allMatch(column -> scan.getColumns(column).getRuleValue() == 0)
        && scan.getConditionsList().stream().anyMatch(admits)
        && scan.getConditionsList().stream()
            .filter(each -> ranked.contains(each.getColumn()))
            .allMatch(admits);
  }

  private ScanColumn column(MetricDefinition of, boolean filtered) {
    return ScanColumn.newBuilder()
        .setMetric(of.getName())
        .setRule(Values.rule(of))
        .addAllFilters(
            labelFilters.stream()
                .filter(filter -> filtered && of.getLabelsList().contains(filter.getName()))
                .toList())
        .build();
  }

  /** The column that an option reads. */
  private ScanColumn column(String option, String name) {
    return column(
        read(option, name),
        request.getFilterScope() != FilterScope.FILTER_SCOPE_METRIC || option.equals("score"));
  }

  /** The column of a condition or an included metric. A stock's change is rarely what they mean. */
  private ScanColumn levelOrCount(String option, String name) {
    MetricDefinition of = read(option, FilterText.withoutAll(name));
    boolean isLevel = name.endsWith(FilterText.ALL) || of.hasMinimum() || of.hasLast();
    boolean readsAllTime =
        RequestChecks.isAllTime(request.getWindow())
            && request.getStep() == Window.WINDOW_UNSPECIFIED
            && cycle == null
            && !request.hasTrend();
    return column(option, of.getName()).toBuilder().setLevel(isLevel && !readsAllTime).build();
  }

  private int index(String option, String name) {
    return index(column(option, name));
  }

  /** The index of a column, which is added if it is new. */
  private int index(ScanColumn column) {
    if (!scan.getColumnsList().contains(column)) {
      scan.addColumns(column);
    }
    return scan.getColumnsList().indexOf(column);
  }

  /** Returns the metrics that a label filter does not apply to. */
  private List<String> checkLabels() {
    Set<String> unfiltered = new LinkedHashSet<>();
    for (Filter filter : labelFilters) {
      List<String> lacking = lacking(filter.getName(), metrics.keySet().stream());
      if (lacking.size() == metrics.size()
          || (request.getFilterScope() == FilterScope.FILTER_SCOPE_METRIC
              && lacking.contains(metric.getName()))) {
        throw unknownLabel("where", filter.getName());
      }
      if (!lacking.isEmpty() && request.getFilterScope() != FilterScope.FILTER_SCOPE_METRIC) {
        unfiltered.addAll(lacking);
        note(
            "the filter on "
                + filter.getName()
                + " does not apply to metrics without that label: "
                + String.join(", ", lacking));
      }
    }
    for (String by : Scan.labelsOf(scan)) {
      List<String> outputs =
          lacking(
              by,
              scan.getColumnsList().stream()
                  .limit(scan.getOutputs())
                  .map(column -> Sampling.ownerOf(column.getMetric())));
      if (!outputs.isEmpty()) {
        throw QueryErrors.invalid(
            ErrorReason.ERROR_REASON_BAD_LABEL,
            "by",
            by,
            "a label that every included and scored metric has; " + outputs.get(0) + " lacks it");
      }
    }
    return List.copyOf(unfiltered);
  }

  private List<String> lacking(String label, Stream<String> names) {
    return names.filter(name -> !find(name).orElseThrow().getLabelsList().contains(label)).toList();
  }

  private RuntimeException unknownLabel(String option, String name) {
    List<String> labels = metric.getLabelsList();
    return QueryErrors.invalid(
        ErrorReason.ERROR_REASON_BAD_LABEL,
        option,
        name,
        "a label of "
            + metric.getName()
            + (labels.isEmpty() ? ", which has none" : ": " + String.join(", ", labels))
            + (namespace.getAttributesCount() == 0
                ? ""
                : "; or " + AttributeRules.declared(namespace))
            + (name.equals(KEY) ? "; to filter keys, use key, except, prefix or contains" : ""));
  }

  private void noteIgnoredOptions() {
    if (!request.hasTrend()) {
      RequestChecks.ignoredAt(request.getWindow()).ifPresent(this::note);
    }
    boolean ranks = scan.getRankKeys() || !scan.getBy().isEmpty();
    noteIgnored(
        request.hasK()
            && !request.hasAnomalies()
            && (!ranks || RequestChecks.hasRanks(request) || RequestChecks.hasRankOfValue(request)),
        "k",
        "a list of top keys or label values");
    noteIgnored(request.getAscending() && !ranks, "order", "a ranking");
    noteIgnored(request.getTies() == Ties.TIES_EQUAL && !ranks, "ties", "a ranking");
    noteIgnored(
        request.getNeighbors() > 0 && !RequestChecks.hasOneRank(request),
        "neighbors",
        "the rank of a key");
    // The top label values are always those of the whole time.
    noteIgnored(
        request.getTopOverall() && scan.getBy().isEmpty() && dimensions.size() < 2,
        "top",
        "by=key and a step");
  }

  private void noteIgnored(boolean ignored, String option, String needed) {
    if (ignored) {
      note(option + " has no effect without " + needed);
    }
  }

  private void note(String text) {
    if (!notes.contains(text)) {
      notes.add(text);
    }
  }

  private int k() {
    if (request.getEachKey()) {
      return request.getKeysCount();
    }
    if (RequestChecks.isPaged(request)) {
      return request.hasPageSize()
          ? Math.min(request.getPageSize(), Limits.RANKED_KEYS)
          : DEFAULT_PAGE_SIZE;
    }
    return request.hasK()
        ? request.getK()
        : request.hasAnomalies() || (request.getKeysCount() > 0 && !scan.getRankKeys())
            ? Limits.RANKED_KEYS
            : DEFAULT_K;
  }
}
